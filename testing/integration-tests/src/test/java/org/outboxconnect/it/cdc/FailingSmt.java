package org.outboxconnect.it.cdc;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.transforms.Transformation;

/**
 * A user's SMT that fails for some words, and for every event while the file "outage" exists. With
 * the setting "topic", it fails only for that topic.
 */
public final class FailingSmt<R extends ConnectRecord<R>> implements Transformation<R> {

  private static final AtomicInteger FLAKY_CALLS = new AtomicInteger();

  private Path outage;
  private Object topic;

  @Override
  public void configure(Map<String, ?> settings) {
    outage = Path.of(String.valueOf(settings.get("outage")));
    topic = settings.get("topic");
  }

  @Override
  public R apply(R record) {
    if (!(record.value() instanceof String value)
        || (topic != null && !topic.equals(record.topic()))) {
      return record;
    } else if (Files.exists(outage) || value.contains("slow")) {
      hangWhileOutageIsFolder();
      throw new RetriableException("outage");
    } else if (value.contains("rejected")
        || (value.contains("flaky") && FLAKY_CALLS.incrementAndGet() <= 3)) {
      throw new NumberFormatException(value);
    } else if (value.contains("fatal")) {
      throw new NoClassDefFoundError();
    }
    return record;
  }

  private void hangWhileOutageIsFolder() {
    while (Files.isDirectory(outage)) {
      var unused = outage.resolve("hanging").toFile().mkdir();
      LockSupport.parkNanos(50_000_000);
    }
  }

  @Override
  public ConfigDef config() {
    return new ConfigDef();
  }

  @Override
  public void close() {}

  /** A plugin path with this SMT. */
  static Path pluginFolder() {
    String entry = FailingSmt.class.getName().replace('.', '/') + ".class";
    try (InputStream in = FailingSmt.class.getResourceAsStream("/" + entry)) {
      Path folder = Files.createTempDirectory(Path.of("target").toAbsolutePath(), "smt");
      try (var out = new JarOutputStream(Files.newOutputStream(folder.resolve("smt.jar")))) {
        out.putNextEntry(new JarEntry(entry));
        in.transferTo(out);
        out.putNextEntry(new JarEntry("META-INF/services/" + Transformation.class.getName()));
        out.write(FailingSmt.class.getName().getBytes(StandardCharsets.UTF_8));
      }
      return folder;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
