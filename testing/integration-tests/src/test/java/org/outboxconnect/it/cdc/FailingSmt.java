package org.outboxconnect.it.cdc;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.transforms.Transformation;

/**
 * A user's SMT that fails for some words, and for every event while the file "outage" exists. With
 * the setting "topic", it fails only for that topic. The setting "habit" gives it a side effect. It
 * cannot be configured while the file "login" exists.
 */
public final class FailingSmt<R extends ConnectRecord<R>> implements Transformation<R> {

  private static final AtomicInteger FLAKY_CALLS = new AtomicInteger();

  private static final Set<Object> SEEN_IDS = ConcurrentHashMap.newKeySet();
  private static volatile boolean isPoolOpen;

  private String habit;
  private Path outage;
  private Object topic;

  @Override
  public void configure(Map<String, ?> settings) {
    outage = Path.of(String.valueOf(settings.get("outage")));
    topic = settings.get("topic");
    if (settings.get("login") instanceof String login && Files.exists(Path.of(login))) {
      throw new IllegalStateException("The SMT cannot log in");
    }
    habit = String.valueOf(settings.get("habit"));
    isPoolOpen = true;
  }

  @Override
  public R apply(R record) {
    if (habit.equals("wraps-in-place")) {
      wrapInPlace(record);
      return record;
    } else if (habit.equals("shares-a-pool") && !isPoolOpen) {
      throw new IllegalStateException("Another instance has closed the pool");
    }
    if (habit.equals("shares-a-pool")
        && Thread.currentThread().getName().equals("outbox-diagnosis")) {
      var _ = outage.resolveSibling("probe-" + System.nanoTime()).toFile().mkdir();
    }
    R passed = failIfDue(record);
    boolean isEvent = record.value() instanceof String;
    if (habit.equals("drops-seen-ids") && isEvent) {
      return SEEN_IDS.add(record.headers().lastWithName("id").value()) ? passed : null;
    }
    return passed;
  }

  private void wrapInPlace(R record) {
    if (record.value() instanceof Struct change && change.schema().field("after") != null) {
      Struct row = change.getStruct("after");
      row.put("payload", "[" + row.get("payload") + "]");
    }
  }

  private R failIfDue(R record) {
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
      var _ = outage.resolve("hanging").toFile().mkdir();
      LockSupport.parkNanos(50_000_000);
    }
  }

  @Override
  public ConfigDef config() {
    return new ConfigDef();
  }

  @Override
  public void close() {
    isPoolOpen = false;
  }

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
