package org.outboxconnect.compatibility;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/** The monitor's handling of its files, released or current. */
public interface Monitor extends ReleasedClassLoader.Adapter {

  static Monitor released(Release release) throws Exception {
    return ReleasedClassLoader.instantiate(
        List.of(release.monitorJar()), Monitor.class, MonitorAdapter.class);
  }

  static Monitor current() {
    return new MonitorAdapter();
  }

  /** Every value of a configuration file, by its path in the loaded configuration. */
  Map<String, String> settings(Path file) throws Exception;

  /** Polls the server as if it were {@code time}, and adds the result to the history file. */
  void record(Path historyFile, String url, Instant time) throws IOException;

  /** The WAL bytes per minute in a history file. */
  long[] minuteBytes(Path historyFile);

  /** How long the slot has been inactive and its two LSNs unchanged, according to the file. */
  List<Duration> slotAges(Path historyFile, String url, String slot, Instant time);
}
