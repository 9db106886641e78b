package org.outboxconnect.relay.internal.engine;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.StoreSession;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tracks the topics and partitions that currently refuse all events. Such a state is called an
 * <i>outage</i>. The affected events are <i>suspended</i>, which means that they wait in the
 * outbox. After each backoff, one of these events is sent to test whether the outage has ended.
 * This class calls that event the <i>probe</i>. The other events stay suspended until Kafka has
 * acknowledged the probe. If they were sent together with the probe, the outage could end between
 * two events, and the later event would reach Kafka before the refused one.
 *
 * <p>To find an outage's first probe, this class requests a <i>rescan</i>, in which the relay reads
 * the unpublished events again from the start. The first affected event that the relay then sends
 * becomes the probe, so the probe is the oldest unpublished event of its aggregate. Later tests
 * send the same event again without a rescan, so their cost does not depend on how many events are
 * waiting.
 */
final class Outages {

  private static final Logger LOG = LoggerFactory.getLogger(Outages.class);
  private static final int MAX_BACKOFF_SECONDS = 8;

  /** An outage of a topic or a partition, for the events of one aggregate type. */
  private final class Outage {
    final @Nullable String type;
    final String topic;
    final Partition partition;
    int backoffSeconds = 1;
    long nextProbeNanos = time.nanos() + TimeUnit.SECONDS.toNanos(1);
    long lastRefusal;
    boolean isScanning;
    boolean repeatsProbe;
    @Nullable Event probe;

    Outage(@Nullable String type, String topic, Partition partition) {
      this.type = type;
      this.topic = topic;
      this.partition = partition;
    }

    boolean concerns(Event event) {
      return Objects.equals(type, event.aggregateType()) && partition.contains(event.aggregateId());
    }

    boolean isDue() {
      return !isScanning
          && time.nanos() - nextProbeNanos >= 0
          && !inFlight.anyMatch(this::concerns);
    }
  }

  /**
   * The outages by aggregate type. An event's partition is computed from its aggregate ID and the
   * topic's number of partitions. All outages of one type use the same number of partitions, so an
   * event never belongs to more than one outage.
   */
  private final Map<@Nullable String, List<Outage>> byType = new HashMap<>();

  private final StoreSession session;
  private final InFlight inFlight;
  private final Ticker time;
  private long refusals;

  Outages(StoreSession session, InFlight inFlight, Ticker time) {
    this.time = time;
    this.session = session;
    this.inFlight = inFlight;
  }

  /**
   * Records an outage, after this event was refused. It suspends the events of the same aggregate
   * type, either in the partition that the refusal names or in the whole topic.
   */
  void refused(Event event, String topic, Refusal refusal) {
    Partition partition = refusal.partition();
    Outage known = outageOf(event);
    List<Outage> ofType = byType.computeIfAbsent(event.aggregateType(), type -> new ArrayList<>());
    if (known != null && known.partition.equals(partition)) {
      known.lastRefusal = ++refusals;
      return;
    } else if (known != null && known.partition.equals(Partition.ALL)) {
      if (!event.equals(known.probe)) {
        return;
      }
      // The whole topic was suspended, but the probe's refusal names only one partition. Narrow the
      // outage to that partition.
      ofType.clear();
      session.rescan();
    } else if (!ofType.isEmpty() && ofType.get(0).partition.count() != partition.count()) {
      ofType.clear();
      partition = Partition.ALL;
    }
    ofType.add(new Outage(event.aggregateType(), topic, partition));
    LOG.warn(
        "Cannot send to {}: {}. Its events wait in the outbox, and delivery resumes by itself. [Hint: check {}]",
        partition.describe(topic),
        refusal.cause(),
        refusal.suspects());
  }

  /**
   * Returns the probes that are due, so that the caller reads and sends them again. If an outage
   * has no probe that can be sent again, this method requests a rescan, and the next query finds a
   * new probe.
   *
   * <p>The caller must send the probes in the returned order. When one probe is refused, the probes
   * that are queued behind it are not sent. Suppose that topic A stays unavailable, while topic B
   * has recovered. If A's probe always came first, B's probe would never be sent. The list
   * therefore ends with the probe of the outage that had the most recent refusal.
   *
   * @param isParked tells whether an event is parked, which means that the relay has set it aside
   *     as unsendable. A parked event is retried on its own schedule, so it is not sent again as a
   *     probe
   */
  List<Event> dueProbes(Predicate<Event> isParked) {
    List<Event> due = new ArrayList<>();
    for (Outage outage :
        all()
            .filter(Outage::isDue)
            .sorted(Comparator.comparingLong(each -> each.lastRefusal))
            .toList()) {
      Event probe = outage.probe;
      if (probe != null && outage.repeatsProbe && !isParked.test(probe)) {
        // Clear repeatsProbe until sent() reports that the caller has sent this probe. The caller
        // may never send it, because another relay may already have published the event.
        // repeatsProbe then stays false, so the next call of this method looks for a new probe.
        outage.repeatsProbe = false;
        due.add(probe);
      } else {
        outage.repeatsProbe = false;
        outage.probe = null;
        outage.isScanning = true;
        session.rescan();
      }
    }
    return due;
  }

  /**
   * Lets the next call of {@link #dueProbes} return the given probes again. Call it if the probes
   * could not be sent because the store's read returned no batch at all. Otherwise {@code
   * dueProbes} would look for new probes, which takes a rescan.
   */
  void keepProbes(List<Event> unread) {
    all()
        .filter(outage -> outage.probe != null && unread.contains(outage.probe))
        .forEach(outage -> outage.repeatsProbe = true);
  }

  /** The current probes, which a query must not return as new events. */
  List<Event> probes() {
    return all().flatMap(outage -> Stream.ofNullable(outage.probe)).toList();
  }

  /**
   * Makes each outage find a new probe. Call it when this relay's share of the aggregates (its
   * buckets) has changed, because another relay may have become responsible for the current probes.
   */
  void replaceProbes() {
    all().forEach(outage -> outage.repeatsProbe = false);
  }

  /**
   * The aggregate types that a query has to leave out entirely, because their whole topic is
   * unavailable.
   */
  List<String> suspendedTypes() {
    return all()
        .filter(outage -> !outage.isScanning && outage.partition.equals(Partition.ALL))
        .map(outage -> String.valueOf(outage.type))
        .toList();
  }

  boolean suspends(Event event) {
    Outage outage = outageOf(event);
    return outage != null && !outage.isScanning;
  }

  /**
   * Records that an event is being sent. If its topic or partition has an outage, the event becomes
   * that outage's probe, and the next test is scheduled.
   */
  void sent(Event event) {
    Outage outage = outageOf(event);
    if (outage != null) {
      outage.isScanning = false;
      outage.repeatsProbe = true;
      outage.probe = event;
      outage.backoffSeconds = Math.min(MAX_BACKOFF_SECONDS, 2 * outage.backoffSeconds);
      outage.nextProbeNanos = time.nanos() + TimeUnit.SECONDS.toNanos(outage.backoffSeconds);
    }
  }

  /**
   * Records that Kafka has acknowledged an event. If the event is the probe of an outage, that
   * outage ends.
   */
  void acknowledged(Event event) {
    Outage outage = outageOf(event);
    if (outage != null && event.equals(outage.probe)) {
      LOG.info("Events are delivered again to {}", outage.partition.describe(outage.topic));
      byType.values().forEach(ofType -> ofType.remove(outage));
      byType.values().removeIf(List::isEmpty);
      session.rescan();
    }
  }

  private Stream<Outage> all() {
    return byType.values().stream().flatMap(List::stream);
  }

  private @Nullable Outage outageOf(Event event) {
    List<Outage> ofType = byType.isEmpty() ? null : byType.get(event.aggregateType());
    return ofType == null
        ? null
        : ofType.stream().filter(outage -> outage.concerns(event)).findFirst().orElse(null);
  }
}
