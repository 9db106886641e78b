package org.outboxconnect.relay.internal.engine;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.StoreSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The aggregate types whose topic refuses all events. Their rows wait in the outbox. After each
 * backoff, the first row is sent as a probe, and the others follow only when Kafka has acknowledged
 * it, so none can arrive out of order when the outage ends.
 */
final class Outages {

  private static final Logger LOG = LoggerFactory.getLogger(Outages.class);
  private static final int MAX_BACKOFF_SECONDS = 8;

  private final class Outage {
    final String topic;
    int backoffSeconds = 1;
    long nextProbeNanos = time.nanos() + TimeUnit.SECONDS.toNanos(1);
    boolean needsProbe;
    @Nullable Event probe;

    Outage(String topic) {
      this.topic = topic;
    }
  }

  private final Map<@Nullable String, Outage> byType = new HashMap<>();
  private final StoreSession session;
  private final InFlight inFlight;
  private final Ticker time;

  Outages(StoreSession session, InFlight inFlight, Ticker time) {
    this.time = time;
    this.session = session;
    this.inFlight = inFlight;
  }

  /** Suspends the event's aggregate type. */
  void refused(Event event, String topic, String cause) {
    if (byType.putIfAbsent(event.aggregateType(), new Outage(topic)) == null) {
      LOG.warn(
          "Cannot send to topic [{}]: {}. Its events wait in the outbox, and delivery resumes by itself. [Hint: check the producer's ACLs and credentials, and the brokers]",
          topic,
          cause);
    }
  }

  /** Lets the next query find a probe for each type whose backoff is over. */
  void refresh() {
    byType.forEach(
        (type, outage) -> {
          if (!outage.needsProbe
              && time.nanos() - outage.nextProbeNanos >= 0
              && !inFlight.containsType(type)) {
            outage.needsProbe = true;
            session.rescan();
          }
        });
  }

  /** The types that a query has to leave out. */
  List<String> suspendedTypes() {
    return byType.entrySet().stream()
        .filter(entry -> !entry.getValue().needsProbe)
        .map(entry -> String.valueOf(entry.getKey()))
        .toList();
  }

  boolean suspends(Event event) {
    Outage outage = outageOf(event);
    return outage != null && !outage.needsProbe;
  }

  /** Makes the event the probe, if its type needs one. */
  void sent(Event event) {
    Outage outage = outageOf(event);
    if (outage != null) {
      outage.needsProbe = false;
      outage.probe = event;
      outage.backoffSeconds = Math.min(MAX_BACKOFF_SECONDS, 2 * outage.backoffSeconds);
      outage.nextProbeNanos = time.nanos() + TimeUnit.SECONDS.toNanos(outage.backoffSeconds);
    }
  }

  /** Ends the outage if the event is its probe. */
  void acknowledged(Event event) {
    Outage outage = outageOf(event);
    if (outage != null && event.equals(outage.probe)) {
      LOG.info("Topic [{}] accepts events again", outage.topic);
      byType.remove(event.aggregateType());
      session.rescan();
    }
  }

  private @Nullable Outage outageOf(Event event) {
    return byType.isEmpty() ? null : byType.get(event.aggregateType());
  }
}
