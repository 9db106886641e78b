package org.outboxconnect.operations.internal.cli;

import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.outboxconnect.contract.internal.Utf8;

/** Reads text files in the encodings and with the line endings that editors commonly use. */
public final class TextFile {

  /** The size limit of an input file. */
  public static final int MAX_BYTES = 4 << 20;

  private TextFile() {}

  /**
   * Reads a text file. It is decoded as UTF-16 if it starts with that encoding's byte order mark,
   * as UTF-8 if it is valid UTF-8, and as Latin-1 in all other cases. Line endings are converted to
   * line feeds. A hyphen as the path stands for standard input.
   *
   * @throws CommandException if the file is unreadable or too large
   */
  public static String read(Path file) {
    return text(bytes(file));
  }

  /** Decodes a file's bytes as {@link #read} does. */
  public static String text(byte[] bytes) {
    return decode(bytes).replaceFirst("^\uFEFF", "").replaceAll("\r\n?", "\n");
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
      String reason =
          failure instanceof NoSuchFileException
              ? "no such file"
              : failure instanceof AccessDeniedException ? "access denied" : failure.getMessage();
      throw CommandException.usage(
          "Cannot read [%s]: %s".formatted(file, reason), "check the path and its permissions");
    }
  }

  private static String decode(byte[] bytes) {
    int mark = bytes.length < 2 ? 0 : Short.toUnsignedInt(ByteBuffer.wrap(bytes).getShort());
    String text =
        mark == 0xFEFF || mark == 0xFFFE
            ? new String(bytes, StandardCharsets.UTF_16)
            : Utf8.decode(bytes);
    return text == null ? new String(bytes, StandardCharsets.ISO_8859_1) : text;
  }
}
