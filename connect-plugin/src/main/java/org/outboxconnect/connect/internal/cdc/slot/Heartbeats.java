package org.outboxconnect.connect.internal.cdc.slot;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Decides when the relay's next heartbeat is due, and which progress that heartbeat reports.
 *
 * <p>The relay inserts a heartbeat into the database, later reads it from the slot, and sends it to
 * Kafka. Once Kafka has acknowledged that heartbeat and every earlier record, the heartbeat's
 * commit time becomes the <i>acknowledged time</i>. The relay writes the latest acknowledged time
 * to the database with each new heartbeat. The view {@code outbox_status} can thus show the relay's
 * progress without waiting for Connect's offset flush.
 *
 * <p>Without a slot, the relay creates the heartbeat record itself. Its time is the start of the
 * last complete pass over the tables.
 */
public final class Heartbeats {

  private record Sent(Receipt receipt, long commitMicros) {}

  private final Duration interval;
  private final Ticker ticker;
  private final Deque<Sent> inFlight = new ArrayDeque<>();
  private long acknowledgedMicros;
  private final AtomicLong storedMicros = new AtomicLong();
  private long reportedMicros;
  private long nextNanos;

  public Heartbeats(Duration interval, Ticker ticker) {
    this.interval = interval;
    this.ticker = ticker;
    this.nextNanos = ticker.nanos();
  }

  /**
   * Notes the heartbeats among the records that the relay is sending to Kafka. The receipt shows
   * when Kafka has acknowledged the records up to each heartbeat.
   */
  public void sent(List<SourceRecord> records, Receipt receipt) {
    for (SourceRecord record : records) {
      if (ChangeEvents.isHeartbeat(record)) {
        inFlight.add(new Sent(receipt.upTo(record), Position.of(record).commitMicros()));
      }
    }
  }

  /**
   * Takes the acknowledged time from an offset that Connect has stored. This is needed if the task
   * cannot track each acknowledgment, as with {@code transaction.boundary=interval}.
   */
  public void stored(Position offset) {
    // The offset can lie in the middle of a database transaction, so Kafka may have only some of
    // that transaction's records. Therefore use the time just before the transaction's commit.
    storedMicros.set(offset.commitMicros() - 1);
  }

  /**
   * Whether a heartbeat is due. Normally, one is due when the interval has ended. One is also due
   * early if the acknowledged time has advanced by more than three intervals since the last
   * heartbeat. That happens when the relay catches up after a restart, and the early heartbeat
   * shows the progress in the status sooner.
   */
  public boolean isDue() {
    while (!inFlight.isEmpty() && inFlight.getFirst().receipt.isAcknowledgedWithHeartbeats()) {
      acknowledgedMicros = inFlight.removeFirst().commitMicros;
    }
    // If Connect has stored an offset since the last call, its time becomes the acknowledged time.
    // That holds even if the offset's time is the earlier one. The database server's clock can be
    // set back, so a newer offset can have an earlier time.
    long stored = storedMicros.getAndSet(0);
    acknowledgedMicros = stored > 0 ? stored : acknowledgedMicros;
    return ticker.nanos() - nextNanos >= 0
        || acknowledgedMicros - reportedMicros > 3 * TimeUnit.MICROSECONDS.convert(interval);
  }

  /**
   * Starts the next interval, and returns the acknowledged time for the heartbeat that is now
   * written.
   */
  public long begin() {
    reportedMicros = acknowledgedMicros;
    nextNanos = ticker.nanos() + interval.toNanos();
    return acknowledgedMicros;
  }
}
