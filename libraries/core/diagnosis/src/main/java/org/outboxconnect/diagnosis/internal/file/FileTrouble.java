package org.outboxconnect.diagnosis.internal.file;

import java.io.EOFException;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.NotDirectoryException;

/**
 * Describes a file system error. The JDK's exceptions express the cause only by their class name,
 * and use the path as their message.
 */
public final class FileTrouble {

  private FileTrouble() {}

  /** Describes the failure in plain words, without the path or a Java class name. */
  public static String text(Exception failure) {
    if (failure instanceof NoSuchFileException) {
      return "no such file or directory";
    }
    if (failure instanceof AccessDeniedException) {
      return "permission denied";
    }
    if (failure instanceof FileAlreadyExistsException) {
      return "a file with that name already exists";
    }
    if (failure instanceof NotDirectoryException) {
      return "not a directory";
    }
    if (failure instanceof EOFException) {
      return "unexpected end of file";
    }
    return systemText(failure);
  }

  /** Describes a failure like {@link #text}, in words that fit a file that was to be read. */
  public static String whenReading(IOException failure) {
    if (failure instanceof AccessDeniedException) {
      return "not readable by this user";
    }
    return failure instanceof NoSuchFileException ? "no such file" : text(failure);
  }

  /**
   * Returns the reason that the operating system gave. Unlike the other descriptions in this class,
   * the operating system's messages begin with a capital letter.
   */
  private static String systemText(Exception failure) {
    String said =
        failure instanceof FileSystemException system ? system.getReason() : failure.getMessage();
    if (said == null || said.isBlank()) {
      return "unknown I/O error";
    }
    return said.equals("Is a directory") ? "a directory" : said;
  }
}
