package org.outboxconnect.stack.kafka;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * Keeps the few small files that Kafka's format tool writes, for the next broker of this JVM. The
 * tool costs almost as much CPU time as starting the broker.
 */
final class FormattedFolders {

  private static final Map<List<?>, Map<Path, byte[]>> KNOWN = new ConcurrentHashMap<>();

  private FormattedFolders() {}

  /**
   * Fills an empty data folder.
   *
   * @param inputs everything that the files depend on
   */
  static void fill(Path data, List<?> inputs, Runnable tool) {
    try {
      Map<Path, byte[]> files = KNOWN.get(inputs);
      if (files == null) {
        tool.run();
        KNOWN.put(inputs, read(data));
        return;
      }
      for (Map.Entry<Path, byte[]> file : files.entrySet()) {
        Path target = data.resolve(file.getKey());
        Files.createDirectories(target.getParent());
        Files.write(target, file.getValue());
      }
    } catch (IOException failure) {
      throw new UncheckedIOException("Cannot format [%s]".formatted(data), failure);
    }
  }

  private static Map<Path, byte[]> read(Path data) throws IOException {
    Map<Path, byte[]> files = new HashMap<>();
    try (Stream<Path> paths = Files.walk(data)) {
      for (Path file : paths.filter(Files::isRegularFile).toList()) {
        files.put(data.relativize(file), Files.readAllBytes(file));
      }
    }
    return files;
  }
}
