package org.outboxconnect.bench.relay;

import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.EmbeddedStackBuilder;

/**
 * The servers of a benchmark: the archive as built, the packaged worker lines, JVMs at full speed.
 */
public final class BenchStack {

  private BenchStack() {}

  public static EmbeddedStack start(Path root, PrintStream progress) throws IOException {
    return packaged(root, progress).start();
  }

  /** With another heap for the worker. */
  public static EmbeddedStack start(Path root, int workerHeapMegabytes, PrintStream progress)
      throws IOException {
    return packaged(root, progress).workerHeapMegabytes(workerHeapMegabytes).start();
  }

  /** With the archive and the worker lines of a {@linkplain ReleasedSide release}. */
  public static EmbeddedStack startReleased(Path release, PrintStream progress) throws IOException {
    return packaged(release.resolve("tree"), release.resolve("artifacts"), progress).start();
  }

  /** With the further lines for workers that send in transactions. */
  public static EmbeddedStack startExactlyOnce(Path root, PrintStream progress) throws IOException {
    return packaged(root, progress)
        .furtherWorkerProperties(root.resolve("connector-configs/worker-exactly-once.properties"))
        .start();
  }

  private static EmbeddedStackBuilder packaged(Path root, PrintStream progress) throws IOException {
    return packaged(root, root.resolve("connect-plugin/target"), progress);
  }

  private static EmbeddedStackBuilder packaged(Path root, Path archives, PrintStream progress)
      throws IOException {
    return EmbeddedStack.builder()
        .pluginArchive(archive(archives))
        .workerProperties(root.resolve("connector-configs/worker.properties"))
        .secret("db-password", "postgres")
        .postgresSetting("shared_buffers", "512MB") // holds a backlog
        .fullSpeed()
        .progress(progress::println);
  }

  private static Path archive(Path folder) throws IOException {
    try (Stream<Path> files = Files.list(folder)) {
      List<Path> archives =
          files
              .filter(f -> f.getFileName().toString().matches("outbox-connect-\\d.*\\.zip"))
              .toList();
      if (archives.size() != 1) {
        throw new IOException(
            "Expected one plugin archive in [%s], found %s. [Hint: mvn clean, then run again]"
                .formatted(folder, archives));
      }
      return archives.get(0);
    }
  }
}
