package org.outboxconnect.schema;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Reads the files of the repository. */
final class Readme {

  static final Path ROOT = Path.of(System.getProperty("outbox.root"));

  private Readme() {}

  /** A file, by its path from the root of the repository. */
  static String text(String page) {
    try {
      return Files.readString(ROOT.resolve(page));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
