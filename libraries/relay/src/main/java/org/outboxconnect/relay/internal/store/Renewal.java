package org.outboxconnect.relay.internal.store;

import java.time.Duration;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.contract.internal.Hinted;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Periodically renews a polling relay's session with its database. Relays share their work by
 * dividing the aggregates into groups, called <i>buckets</i>. A relay owns its buckets only while
 * its session lasts. If the session times out, other relays can take the buckets. The renewal
 * prevents such a timeout while this process runs.
 *
 * <p>Kafka Connect does not poll a task that is paused or whose producer is blocked. The renewal
 * therefore runs on its own thread, and not as a part of each poll.
 */
public final class Renewal implements AutoCloseable {
  /** The error for a session that was not renewed in time. */
  public static final Hinted EXPIRED =
      new Hinted(
          "The relay's lease has expired, so others may have taken its buckets",
          "if this repeats, look for long pauses or an exhausted connection pool, or raise session.timeout.ms");

  private static final Logger LOG = LoggerFactory.getLogger(Renewal.class);
  private static final int PER_TIMEOUT = 5;

  /** Renews the session once. */
  public interface Action {
    void run() throws Exception;
  }

  private final ScheduledExecutorService thread =
      Executors.newSingleThreadScheduledExecutor(Daemons.named("outbox-polling-lease"));

  /** Starts a thread that runs the action several times within each session timeout. */
  public Renewal(Duration timeout, Action action) {
    long millis = timeout.toMillis() / PER_TIMEOUT;
    var unused =
        thread.scheduleWithFixedDelay(
            Daemons.repeatable(() -> renew(action)), millis, millis, TimeUnit.MILLISECONDS);
  }

  private static void renew(Action action) {
    try {
      action.run();
    } catch (Exception e) {
      LOG.debug("Cannot renew the session; the next poll checks it: {}", e.getMessage());
    }
  }

  @Override
  public void close() {
    thread.shutdown();
  }
}
