package org.outboxconnect.monitor.internal.config;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.CharacterCodingException;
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
  private static final String ENCODING = "it is not UTF-8, or UTF-16 with a byte order mark";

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
      if (bytes.length > MAX_BYTES) {
        throw new IOException("it is larger than 64 KiB");
      }
      String text = YamlFile.decode(bytes).replaceFirst("\\r?\\n\\z", "");
      if (text.isEmpty() || text.contains("\0")) {
        throw new IOException(text.isEmpty() ? "it is empty" : ENCODING);
      }
      T secret = syntax.parse(text);
      if (secret == null) {
        throw new IOException("it does not contain " + syntax.expected());
      }
      return secret;
    } catch (CharacterCodingException malformed) {
      throw new IOException(ENCODING, malformed);
    }
  }
}
