package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.delivery.SendGate;
import org.outboxconnect.contract.internal.connector.ConnectorModel;

/**
 * Writes a session's heartbeats. Each carries the time of the newest earlier one up to which Kafka
 * has acknowledged every record, so that {@code outbox_status} need not wait for an offset flush.
 */
final class Heartbeats {

  /**
   * @param records how many the gate has had, up to and including the heartbeat
   */
  private record Sent(long records, long commitMicros) {}

  private final CdcConnection database;
  private final String slot;
  private final Duration interval;
  private final boolean parks;
  private final SendGate gate;
  private final Deque<Sent> inFlight = new ArrayDeque<>();
  private long acknowledgedMicros;
  private long reportedMicros;
  private long nextNanos = System.nanoTime();

  Heartbeats(CdcConnection database, CdcConfig config, SendGate gate) {
    this.database = database;
    this.slot = config.slot();
    this.interval = config.heartbeatInterval();
    this.parks = new ConnectorModel(config.given()).parks();
    this.gate = gate;
  }

  /** Notes the heartbeats among the records that the gate gets next. */
  void read(List<SourceRecord> records) {
    for (int i = 0; i < records.size(); i++) {
      if (ChangeFilter.isHeartbeat(records.get(i)) && gate.tracksOutcomes()) {
        inFlight.add(
            new Sent(
                gate.added() + i + 1, ((Position) records.get(i).sourceOffset()).commitMicros()));
      }
    }
  }

  /** One is due early when the relay has caught up, so that a restart adds less to the age. */
  boolean isDue() {
    while (!inFlight.isEmpty() && inFlight.getFirst().records <= gate.settled()) {
      acknowledgedMicros = inFlight.removeFirst().commitMicros;
    }
    return System.nanoTime() - nextNanos >= 0
        || acknowledgedMicros - reportedMicros > 3 * TimeUnit.MICROSECONDS.convert(interval);
  }

  /** Starts the next interval, and returns the argument for {@link #write}. */
  String begin() {
    reportedMicros = acknowledgedMicros;
    nextNanos = System.nanoTime() + interval.toNanos();
    return acknowledgedMicros == 0
        ? ""
        : Instant.EPOCH.plus(acknowledgedMicros, ChronoUnit.MICROS).toString();
  }

  /** Unlike the other methods, this may be called on any thread. */
  void write(List<String> homes, String acknowledged) throws SQLException {
    for (String home : homes) {
      database.run(
          "SELECT %s.outbox_beat(?::text, nullif(?::text, '')::timestamptz) FROM set_config('outbox.parks', '%s', true)"
              .formatted(home, parks),
          slot,
          acknowledged);
    }
  }
}
