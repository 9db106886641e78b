package org.outboxconnect.client.consumer.internal.processing.transaction;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.processing.retry.HandlerFailure;
import org.outboxconnect.client.internal.ReplayCopies;

/**
 * Applies the filter with which the application selects the messages for its handler, and reports
 * the records that the filter rejects. Thread-safe.
 */
public final class Unhandled {

  private static final Logger LOG = System.getLogger(Unhandled.class.getName());
  private static final int MAX_LOGGED_TYPES = 1000;

  private final Settings settings;
  private final Set<List<String>> logged = ConcurrentHashMap.newKeySet();

  /** Uses the filter and the listener of these settings. */
  public Unhandled(Settings settings) {
    this.settings = settings;
  }

  /** Returns the records that the handler takes, and adds the others to {@code rejected}. */
  public List<Received.WithMessage> select(
      List<Received.WithMessage> records, List<Received.WithMessage> rejected)
      throws HandlerFailure {
    List<Received.WithMessage> accepted = new ArrayList<>(records.size());
    try {
      records.forEach(record -> (takes(record) ? accepted : rejected).add(record));
    } catch (RuntimeException e) {
      throw new HandlerFailure(e, HandlerFailure.Phase.BEFORE_HANDLER);
    }
    return accepted;
  }

  private boolean takes(Received.WithMessage record) {
    return !ReplayCopies.isForAnother(settings.name(), record.message().headers())
        && settings.filter().test(record.message());
  }

  /** Reports a rejected record. A replay's copy for another consumer counts as a duplicate. */
  public void report(Received.WithMessage record) {
    if (ReplayCopies.isForAnother(settings.name(), record.message().headers())) {
      settings.report(listener -> listener.applied(0, 1, Duration.ZERO));
      return;
    }
    String type = record.message().eventType();
    String kind =
        (record.message().isTombstone() ? "tombstones" : "events")
            + " of type ["
            + printable(type)
            + "]";
    if (logged.size() < MAX_LOGGED_TYPES && logged.add(List.of(record.message().topic(), kind))) {
      LOG.log(
          Level.WARNING,
          "Inbox consumer [{0}] has no handler for {1} and skips them, first at {2}. They get no"
              + " inbox row, so resetting the offsets delivers them again",
          settings.name(),
          kind,
          record.position());
    }
    settings.report(listener -> listener.unhandled(record.position(), type));
  }

  private static String printable(@Nullable String type) {
    return type == null
        ? ""
        : type.substring(0, Math.min(type.length(), 200)).replaceAll("\\p{Cntrl}", "?");
  }
}
