package org.outboxconnect.relay.internal.store;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Counts publish errors and quarantined events in memory, so that counting never blocks the relay.
 * Another thread later adds the counts to the outbox's status in the database.
 */
public class PendingErrors {
  /**
   * The map key for the counts that are not attributed to a particular table. These counts apply to
   * the relay's own outbox or, for a CDC relay, to all outboxes of its slot.
   */
  private static final String OWN = "";

  private static final Logger LOG = LoggerFactory.getLogger(PendingErrors.class);

  /**
   * The maximum number of table names that are counted separately. The limit is needed because a
   * name can come from the prefix of a logical decoding message, and any database role can write
   * such messages with invented prefixes.
   */
  private static final int MAX_NAMES = 1_000;

  /** How the report of a parked event begins. The monitor raises no publish error for it. */
  private static final String PARKED = "Parked event [";

  /**
   * Matches an error that ends with its event, such as Kafka's refusal of one record. The error of
   * an event that is retried without limit lasts.
   */
  private static final Pattern OF_ONE_EVENT =
      Pattern.compile("^Test event \\[| event \\[[^]]*] for topic \\[(?!.*without limit)");

  /**
   * How long any other error is assumed to last. A relay reports a lasting error again before then.
   */
  private static final Duration STANDING = Duration.ofMinutes(2);

  /** An error that can last. */
  private record Failure(String cause, long nanos) {}

  /** The numbers of publish errors and quarantined events, with the cause of the last error. */
  public record Counts(int errors, String cause, int quarantined) {
    Counts plus(Counts later) {
      return new Counts(
          errors + later.errors,
          later.errors > 0 ? later.cause : cause,
          quarantined + later.quarantined);
    }
  }

  /**
   * Adds the given counts, which are keyed by table name, to the counts that are stored in the
   * database.
   */
  public interface Writer {
    void write(Map<String, Counts> byTable) throws Exception;
  }

  private final Map<String, Counts> pending = new ConcurrentHashMap<>();
  private final LongSupplier nanos;
  private volatile @Nullable Failure lastFailure;
  private boolean isFailing;

  /** Creates an instance without counts. */
  public PendingErrors() {
    this(System::nanoTime);
  }

  PendingErrors(LongSupplier nanos) {
    this.nanos = nanos;
  }

  /**
   * Counts a publish error. The cause must contain neither a payload nor a secret.
   *
   * <p>The report of a parked event is counted with the cause of a recent error that can last, if
   * there is one. The status keeps only one cause, so a stream of invalid events would otherwise
   * hide an error that still stands, such as a denied topic.
   */
  public void error(String cause) {
    long now = nanos.getAsLong();
    Failure failure = lastFailure;
    String shown = cause;
    if (cause.startsWith(PARKED)) {
      if (failure != null && now - failure.nanos < STANDING.toNanos()) {
        shown = failure.cause;
      }
    } else if (!OF_ONE_EVENT.matcher(cause).find()) {
      lastFailure = new Failure(cause, now);
    }
    pending.merge(OWN, new Counts(1, shown, 0), Counts::plus);
  }

  /** Counts a quarantined event of the table {@code schema.table}, or of an unknown table. */
  public void quarantined(@Nullable String table) {
    pending.merge(
        table == null || pending.size() > MAX_NAMES ? OWN : table,
        new Counts(0, "", 1),
        Counts::plus);
  }

  /**
   * Passes the pending counts to the writer. It never throws: counts that cannot be written stay
   * for the next call.
   */
  public synchronized void write(Writer writer) {
    Map<String, Counts> written = Map.copyOf(pending);
    try {
      if (!written.isEmpty()) {
        writer.write(written);
        written.forEach(this::subtract);
      }
      isFailing = false;
    } catch (Exception e) {
      if (!isFailing) {
        LOG.warn(
            "Cannot report publish errors and quarantined events to the outbox's status. Delivery is not affected. Retrying: {}",
            e.getMessage());
      }
      isFailing = true;
    }
  }

  private void subtract(String table, Counts written) {
    pending.computeIfPresent(
        table,
        (key, now) ->
            now.equals(written)
                ? null
                : new Counts(
                    now.errors - written.errors, now.cause, now.quarantined - written.quarantined));
  }
}
