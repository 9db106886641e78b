package org.outboxconnect.relay.internal.kafka;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.engine.Outcomes.Receipt;
import org.outboxconnect.relay.internal.engine.Partition;
import org.outboxconnect.relay.internal.engine.Refusal;

/**
 * Tracks the topics and partitions that are failing. A topic or partition is failing if its last
 * send ended in an <i>outage</i>, which is a refusal that would have hit any other record for that
 * topic or partition too. Thread-safe.
 */
final class FailingTopics {

  /** An outage of a topic, or of one of its partitions, for the events of one aggregate type. */
  private record Outage(@Nullable String type, String topic, Partition partition) {

    boolean concerns(Receipt receipt) {
      return Objects.equals(type, receipt.event().aggregateType())
          && partition.contains(receipt.event().aggregateId());
    }
  }

  private final Map<Outage, String> causes = new ConcurrentHashMap<>();

  /** Records the outcome of a message. The refusal is null for an acknowledgement. */
  void note(Receipt receipt, @Nullable Refusal refusal) {
    if (refusal != null && refusal.isOutage()) {
      Outage current =
          new Outage(receipt.event().aggregateType(), receipt.topic(), refusal.partition());
      // Add the new entry before removing the old ones, so that another thread never sees the
      // outage as ended.
      causes.put(current, refusal.cause());
      causes.keySet().removeIf(outage -> outage.concerns(receipt) && !outage.equals(current));
    } else if (refusal == null && !causes.isEmpty()) {
      causes.keySet().removeIf(outage -> outage.concerns(receipt));
    }
  }

  /**
   * Whether the message goes to a failing topic or partition. The relay sends such a message only
   * to test whether the outage has ended.
   */
  boolean contains(Receipt receipt) {
    return !causes.isEmpty()
        && causes.keySet().stream().anyMatch(outage -> outage.concerns(receipt));
  }

  void clear() {
    causes.clear();
  }

  Optional<String> describe() {
    Map<String, String> byName = new TreeMap<>();
    causes.forEach((outage, cause) ->
        byName.put(
            outage.topic
                + (outage.partition.count() == 1 ? "" : " partition " + outage.partition.index()),
            cause));
    return byName.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "Cannot send to the topics %s. [Hint: check the brokers, and the producer's credentials and ACLs]"
                .formatted(byName));
  }
}
