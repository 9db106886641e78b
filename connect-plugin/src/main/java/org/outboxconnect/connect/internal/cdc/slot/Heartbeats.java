package org.outboxconnect.connect.internal.cdc.slot;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.connect.internal.cdc.change.RunOffset;
import org.outboxconnect.connect.internal.delivery.gate.Receipt;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Decides when the relay's next heartbeat is due, and which progress it reports. Each heartbeat
 * begins a {@link Round}. Once Kafka has that round's events and all earlier ones, its start is the
 * <i>acknowledged time</i>, which the next heartbeat writes to the database for {@code
 * outbox_status}.
 */
public final class Heartbeats {

  /** A round whose records are queued, with the last number among them. */
  public record Sent(Round round, Receipt receipt, Optional<RunOffset.Numbered> number) {}

  private final Duration interval;
  private final Ticker ticker;
  private final Deque<Sent> inFlight = new ArrayDeque<>();
  private long acknowledgedMicros;
  private long reportedMicros;
  private long nextNanos;

  public Heartbeats(Duration interval, Ticker ticker) {
    this.interval = interval;
    this.ticker = ticker;
    this.nextNanos = ticker.nanos();
  }

  public void sent(Sent round) {
    inFlight.add(round);
  }

  /** Returns the latest round that Kafka has acknowledged since the last call. */
  public Optional<Sent> takeDelivered() {
    Sent latest = null;
    while (!inFlight.isEmpty() && inFlight.getFirst().receipt.isAcknowledged()) {
      latest = inFlight.removeFirst();
      acknowledgedMicros = latest.round.start().micros();
    }
    return Optional.ofNullable(latest);
  }

  /**
   * Whether a heartbeat is due. Normally, one is due when the interval has ended. One is also due
   * early if the acknowledged time has advanced by more than three intervals since the last
   * heartbeat. That happens when the relay catches up after a restart, and the early heartbeat
   * shows the progress in the status sooner.
   */
  public boolean isDue() {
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
