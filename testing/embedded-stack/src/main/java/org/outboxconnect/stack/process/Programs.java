package org.outboxconnect.stack.process;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** Finds the programs of servers that we do not bundle. */
public final class Programs {

  private Programs() {}

  /** The real file. MariaDB installs a link named mysqld, which does not count as MySQL. */
  public static Optional<Path> find(String name) {
    for (String directory :
        System.getenv().getOrDefault("PATH", "").split(File.pathSeparator, -1)) {
      try {
        Path file = Path.of(directory, name).toRealPath();
        if (Files.isExecutable(file) && !(name.equals("mysqld") && file.endsWith("mariadbd"))) {
          return Optional.of(file);
        }
      } catch (IOException notHere) {
        // The next directory may have it.
      }
    }
    return Optional.empty();
  }

  /** The same, or a {@link StackException} with this hint. */
  public static Path onPath(String name, String hint) {
    return find(name)
        .orElseThrow(
            () -> new StackException("%s is not on the PATH. [Hint: %s]".formatted(name, hint)));
  }
}
