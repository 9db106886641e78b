package org.outboxconnect.internal.url;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Reads libpq's password file. pgjdbc's own reader is not used, because it finds nothing for a URL
 * with several hosts, and cannot be given a path per connection.
 */
final class PasswordFile {

  private static final int MAX_BYTES = 1 << 20;

  private PasswordFile() {}

  /** Returns the password of the first line that matches host, port, database and user. */
  static Optional<String> find(Path file, List<String> key) {
    return read(file)
        .lines()
        .filter(line -> !line.startsWith("#"))
        .map(PasswordFile::fields)
        .filter(fields -> fields.size() > key.size())
        .filter(fields -> IntStream.range(0, key.size()).allMatch(i -> matches(fields, key, i)))
        .map(fields -> unescape(fields.get(key.size())))
        .findFirst();
  }

  private static boolean matches(List<String> fields, List<String> key, int index) {
    return fields.get(index).equals("*") || unescape(fields.get(index)).equals(key.get(index));
  }

  private static String read(Path file) {
    if (!Files.exists(file)) {
      return "";
    }
    try (InputStream in = Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      String text = new String(bytes, StandardCharsets.UTF_8);
      if (bytes.length > MAX_BYTES || text.indexOf(0) >= 0) {
        throw new IOException("Too large, or not UTF-8");
      }
      return text.startsWith("\uFEFF") ? text.substring(1) : text;
    } catch (IOException failure) {
      throw new UncheckedIOException(
          "Cannot read password file [%s]. [Hint: it must be a readable UTF-8 file of at most 1 MiB]"
              .formatted(file),
          failure);
    }
  }

  /**
   * Splits a line at its unescaped colons. The fields keep their backslashes, so that the caller
   * can distinguish an escaped asterisk from the wildcard.
   */
  private static List<String> fields(String line) {
    List<String> fields = new ArrayList<>();
    int start = 0;
    for (int i = 0; i < line.length(); i += line.charAt(i) == '\\' ? 2 : 1) {
      if (line.charAt(i) == ':') {
        fields.add(line.substring(start, i));
        start = i + 1;
      }
    }
    fields.add(line.substring(start));
    return fields;
  }

  private static String unescape(String field) {
    return field.replaceAll("\\\\(.)", "$1");
  }
}
