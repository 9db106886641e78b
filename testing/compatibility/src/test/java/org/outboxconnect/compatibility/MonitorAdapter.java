package org.outboxconnect.compatibility;

import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.outboxconnect.diagnosis.internal.history.HistoryFile;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.history.SlotHistory;
import org.outboxconnect.diagnosis.internal.observe.ServerPoller;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.monitor.internal.config.ConfigLoader;

/** Loaded once per version of the monitor, so it may only use what all of them have. */
public final class MonitorAdapter implements Monitor {

  private final ServerHistory recorded = new ServerHistory();

  @Override
  public Class<?> productClass() {
    return HistoryFile.class;
  }

  @Override
  public Map<String, String> settings(Path file) throws ReflectiveOperationException {
    Map<String, String> settings = new TreeMap<>();
    flatten("", ConfigLoader.load(file, Map.of()), settings);
    return settings;
  }

  @Override
  public void record(Path historyFile, String url, Instant time) throws IOException {
    poll(recorded, url, time);
    new HistoryFile(historyFile).save(recorded);
  }

  @Override
  public long[] minuteBytes(Path historyFile) {
    return new HistoryFile(historyFile).load().minuteBytes();
  }

  @Override
  public List<Duration> slotAges(Path historyFile, String url, String slot, Instant time) {
    ServerHistory history = new HistoryFile(historyFile).load();
    poll(history, url, time);
    SlotHistory ages = history.slot(slot).orElseThrow();
    return List.of(ages.inactive(), ages.confirmedFlat(), ages.restartFlat());
  }

  private static void poll(ServerHistory history, String url, Instant time) {
    ServerAccess access = new ServerAccess(url, "watcher", () -> Database.PASSWORD);
    try (ServerPoller poller = new ServerPoller(access, List.of(), () -> time)) {
      var sample = poller.poll(history);
      history.add(sample.value().orElseThrow(() -> new AssertionError("Poll failed: " + sample)));
    }
  }

  private static void flatten(String path, Object value, Map<String, String> into)
      throws ReflectiveOperationException {
    if (value instanceof Supplier<?> secret) {
      flatten(path, secret.get(), into);
    } else if (value instanceof List<?> list) {
      for (int i = 0; i < list.size(); i++) {
        flatten(path + "[" + i + "]", list.get(i), into);
      }
    } else if (value instanceof Record) {
      for (RecordComponent component : value.getClass().getRecordComponents()) {
        flatten(path + "." + component.getName(), component.getAccessor().invoke(value), into);
      }
    } else if (value != null) {
      into.put(path, value.toString());
    }
  }
}
