package org.outboxconnect.operations.internal.cli;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.StringReader;
import java.io.StringWriter;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.TreeMap;
import org.outboxconnect.diagnosis.internal.file.FileTrouble;
import org.snakeyaml.engine.v2.api.YamlUnicodeReader;

/** Reads the text files that commands take as input. */
public final class TextFile {

  /** The size limit of an input file. */
  public static final int MAX_BYTES = 4 << 20;

  private TextFile() {}

  /**
   * Reads a file in UTF-8, or in the Unicode encoding that its byte order mark names. Line endings
   * are converted to line feeds. A hyphen as the path stands for standard input.
   *
   * @throws CommandException if the file is unreadable, too large or in another encoding
   */
  public static String read(Path file) {
    return text(file.toString(), bytes(file));
  }

  /** Decodes bytes as {@link #read} does. The name tells the user which input is wrong. */
  public static String text(String name, byte[] bytes) {
    try {
      return decode(bytes);
    } catch (IOException malformed) {
      throw CommandException.usage(
          "[%s] is not UTF-8, or UTF-16 with a byte order mark".formatted(name),
          "save it as UTF-8");
    }
  }

  /**
   * Decodes bytes as {@link #read} does. SnakeYAML's reader only decodes, so it suits any text.
   *
   * @throws CharacterCodingException if the bytes are in another encoding
   */
  public static String decode(byte[] bytes) throws IOException {
    StringWriter text = new StringWriter();
    new YamlUnicodeReader(new ByteArrayInputStream(bytes)).transferTo(text);
    return text.toString().replaceAll("\r\n?", "\n");
  }

  /**
   * Returns the raw bytes of a file, without decoding them. The size limit, the errors and the
   * meaning of a hyphen as the path are the same as for {@link #read}.
   */
  public static byte[] bytes(Path file) {
    try (InputStream in = file.toString().equals("-") ? System.in : Files.newInputStream(file)) {
      byte[] bytes = in.readNBytes(MAX_BYTES + 1);
      if (bytes.length > MAX_BYTES) {
        throw CommandException.usage("[%s] is larger than 4 MiB".formatted(file), "check the path");
      }
      return bytes;
    } catch (IOException failure) {
      throw CommandException.usage(
          "Cannot read [%s]: %s".formatted(file, FileTrouble.whenReading(failure)),
          "check the path and its permissions");
    }
  }

  /** Parses the text of a properties file. */
  public static Map<String, String> properties(Path file, String text) {
    Properties properties = new Properties();
    try {
      properties.load(new StringReader(text));
    } catch (IOException | IllegalArgumentException invalid) {
      throw CommandException.usage(
          "[%s] is not a valid properties file".formatted(file), "double each backslash");
    }
    Map<String, String> settings = new TreeMap<>();
    properties.stringPropertyNames().forEach(key -> settings.put(key, properties.getProperty(key)));
    return settings;
  }
}
