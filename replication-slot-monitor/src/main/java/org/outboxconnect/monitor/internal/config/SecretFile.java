package org.outboxconnect.monitor.internal.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.Supplier;
import org.outboxconnect.diagnosis.internal.file.FileTrouble;

/**
 * Supplies a secret that is stored in a file. The file is read on each use, so that the secret can
 * be rotated without restarting the monitor. One trailing line break is ignored.
 *
 * @param setting the setting that names the file
 * @param <T> the parsed type
 */
record SecretFile<T>(String setting, Path file, ValueSyntax<T> syntax) implements Supplier<T> {

  private static final int MAX_BYTES = 64 << 10;

  /**
   * Reads the secret. Throws {@link UncheckedIOException} if the file is unreadable or its content
   * is invalid.
   */
  @Override
  public T get() {
    try {
      return read();
    } catch (IOException failure) {
      throw new UncheckedIOException(
          "Cannot read [%s] of setting %s: %s. [Hint: check the path, permissions and content]"
              .formatted(file, setting, FileTrouble.whenReading(failure)),
          failure);
    }
  }

  T read() throws IOException {
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      String text = new String(bytes, StandardCharsets.UTF_8).replaceFirst("\\r?\\n\\z", "");
      if (text.isEmpty() || bytes.length > MAX_BYTES) {
        throw new IOException(text.isEmpty() ? "it is empty" : "it is larger than 64 KiB");
      }
      T secret = syntax.parse(text);
      if (secret == null) {
        throw new IOException("it does not contain " + syntax.expected());
      }
      return secret;
    }
  }
}
