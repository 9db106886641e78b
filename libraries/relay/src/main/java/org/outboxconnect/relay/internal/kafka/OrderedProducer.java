package org.outboxconnect.relay.internal.kafka;

import java.time.Duration;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.stream.Collectors;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.LeaderNotAvailableException;
import org.apache.kafka.common.errors.RetriableException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.Utf8;
import org.outboxconnect.relay.internal.engine.Message;
import org.outboxconnect.relay.internal.engine.Outcomes.Receipt;
import org.outboxconnect.relay.internal.engine.Partition;
import org.outboxconnect.relay.internal.engine.Refusal;

/**
 * Wraps a Kafka producer, so that an event never reaches Kafka ahead of an earlier event of its
 * aggregate whose send has failed.
 *
 * <p>A plain Kafka producer goes on sending after a record has been refused or has expired. This
 * class cancels the aggregate's later messages instead. A later message may already be in the Kafka
 * producer's buffer. The only way to cancel that message is to close the producer from within the
 * callback of the failed send. Closing cancels all other buffered messages too.
 *
 * <p>A {@link Message} is an event that has been prepared for sending. The <i>outcome</i> of a
 * message is either Kafka's acknowledgement or a {@link Refusal}. An <i>outage</i> is a refusal
 * that concerns a whole topic or partition, and not just one message.
 */
final class OrderedProducer {

  /** The estimated size of a record's key and headers. */
  private static final int OVERHEAD_BYTES = 256;

  /**
   * How long the producer may report no outcome before it counts as silent. This is longer than the
   * delivery timeout, within which a working producer reports the success or failure of each
   * message.
   */
  private static final long MAX_SILENCE_NANOS = TimeUnit.SECONDS.toNanos(40);

  private static final int ANY_PARTITION = -1;

  /**
   * A message in flight. Its {@code size} counts against the {@link SendWindow}, which limits the
   * bytes in flight.
   *
   * <p>A <i>probe</i> is a message that is sent to test whether an outage has ended. A probe can
   * stay in flight for the whole outage. It is recorded with the size 0, so that it does not use up
   * the window during that time.
   *
   * @param ownIndex the index of the message's partition; null if the aggregate ID determines the
   *     partition
   */
  private record Sent(
      Receipt receipt, String aggregate, int partitions, @Nullable Integer ownIndex, int size) {
    /**
     * Returns the partition whose events have to wait if this message fails, or {@code
     * Partition.ALL} if all events of the topic have to wait.
     *
     * <p>To decide whether an event has to wait, the relay computes the event's partition from its
     * aggregate ID. If this message's partition follows from its aggregate ID too, the relay can
     * recognize the other events for that partition, and only those events wait. If the partition
     * was chosen in any other way, the relay cannot recognize them, so the whole topic waits.
     */
    Partition partition() {
      return ownIndex == null
          ? Partition.of(receipt.event().aggregateId(), partitions)
          : Partition.ALL;
    }

    int index() {
      return ownIndex == null ? partition().index() : ownIndex;
    }
  }

  private final Producer<byte[], Message> producer;
  private final BiConsumer<Receipt, @Nullable Refusal> onOutcome;
  private final Map<String, Sent> lastOfAggregate = new HashMap<>();
  private final Set<Sent> unsettled = Collections.newSetFromMap(new IdentityHashMap<>());
  private final Set<String> failedAggregates = new HashSet<>();
  private final SendWindow window = new SendWindow(System::nanoTime);
  private Set<String> leaderlessAggregates = Set.of();
  private long progressNanos;
  private @Nullable Thread sendingThread;
  private boolean isBroken;

  /**
   * Wraps a Kafka producer, which this object owns and closes.
   *
   * @param onOutcome is called with each message's refusal, or with null if Kafka has acknowledged
   *     the message; it is not called for a cancelled message
   */
  OrderedProducer(
      Producer<byte[], Message> producer, BiConsumer<Receipt, @Nullable Refusal> onOutcome) {
    this.producer = producer;
    this.onOutcome = onOutcome;
  }

  /** Whether this producer cancels every message, and has to be replaced. */
  synchronized boolean isBroken() {
    return isBroken;
  }

  /**
   * Whether outcomes are overdue, as when an {@link OutOfMemoryError} has ended the Kafka
   * producer's I/O thread.
   */
  synchronized boolean isSilent() {
    return owesOutcomes() && System.nanoTime() - progressNanos > MAX_SILENCE_NANOS;
  }

  /**
   * Whether any sent message still lacks its outcome. If a message still lacks it after {@link
   * #close}, the producer's I/O thread had died, and the outcome never arrives.
   */
  synchronized boolean owesOutcomes() {
    return !unsettled.isEmpty();
  }

  synchronized boolean hasRoom() {
    return window.hasRoom();
  }

  /**
   * Waits until the {@link SendWindow} allows more bytes in flight, and returns whether messages
   * can be sent.
   *
   * <p>After a message has failed, this producer cancels the later messages of its aggregate, but
   * only until this method is called. From then on, the caller is responsible for the order. Before
   * the caller sends again, it must therefore process all outcomes, and must itself keep the later
   * events of the failed aggregates from being sent.
   */
  synchronized boolean awaitRoom(long maxMillis) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(maxMillis);
    while (!window.hasRoom() && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
    failedAggregates.clear();
    return !isBroken && window.hasRoom();
  }

  /**
   * Returns the number of partitions of a topic. It blocks, and throws, as a send to that topic
   * would.
   */
  int partitionsOf(String topic) {
    return producer.partitionsFor(topic).size();
  }

  void send(Message message, int partitions, boolean isProbe) {
    Receipt receipt = message.receipt();
    int size =
        isProbe
            ? 0
            : message.payload().length()
                + OVERHEAD_BYTES
                + (message.original() == null ? 0 : message.original().headers().length());
    byte[] key = message.key();
    Sent sent =
        new Sent(
            receipt,
            receipt.event().aggregate(),
            partitions,
            ownIndex(message, key, partitions),
            size);
    if (!begin(sent)) {
      return;
    }
    try {
      var unused =
          producer.send(
              new ProducerRecord<>(
                  message.topic(), message.partition(), message.timestamp(), key, message),
              (metadata, error) -> complete(sent, error, false));
    } catch (KafkaException | IllegalStateException e) { // the producer is closed, or unusable
      complete(sent, e, true);
    }
  }

  private static @Nullable Integer ownIndex(
      Message message, byte @Nullable [] key, int partitions) {
    if (message.original() == null || message.partition() != null) {
      return message.partition();
    } else if (key == null) {
      return ANY_PARTITION;
    }
    return message.aggregateId().equals(Utf8.decode(key))
        ? null
        : Partition.indexOf(key, partitions);
  }

  /** Fails a message without sending it, for a cause that concerns its whole topic. */
  void fail(Message message, Exception error) {
    Sent sent = new Sent(message.receipt(), message.receipt().event().aggregate(), 1, null, 0);
    if (begin(sent)) {
      complete(sent, error, false);
    }
  }

  /**
   * Registers a message as in flight. If this producer is broken, or an earlier message of the
   * aggregate has failed, this method cancels the message instead, and returns false.
   */
  private synchronized boolean begin(Sent sent) {
    if (isBroken || failedAggregates.contains(sent.aggregate)) {
      sent.receipt.settle(Refusal.CANCELLED);
      return false;
    }
    if (unsettled.isEmpty()) {
      progressNanos = System.nanoTime();
    }
    lastOfAggregate.put(sent.aggregate, sent);
    window.sent(sent.size);
    unsettled.add(sent);
    sendingThread = Thread.currentThread();
    return true;
  }

  private void complete(Sent sent, @Nullable Exception error, boolean isFatal) {
    boolean breaks;
    synchronized (this) {
      boolean isLast = lastOfAggregate.remove(sent.aggregate, sent);
      Refusal refusal = error == null ? null : refusalOf(sent, error, isFatal);
      // An application can write events to the outbox through Kafka's producer API, for example
      // with a KafkaTemplate. The aggregate type of those events starts with TYPE_PREFIX. They must
      // keep their order even if their keys differ, so cancelling the later messages of one
      // aggregate is not enough. If an outage makes such an event fail, close the wrapped producer,
      // which cancels all later messages. That is unnecessary for a probe (size 0), because nothing
      // is sent behind a probe.
      boolean isOvertaken =
          refusal != null
              && refusal != Refusal.CANCELLED
              && refusal.isOutage()
              && sent.size > 0
              && sent.aggregate.startsWith(Envelope.TYPE_PREFIX);
      breaks = error != null && !isBroken && (isFatal || !isLast || isOvertaken);
      isBroken |= breaks;
      if (error != null) {
        failedAggregates.add(sent.aggregate);
      }
      if (refusal != Refusal.CANCELLED) {
        onOutcome.accept(sent.receipt, refusal);
      }
      sent.receipt.settle(refusal);
      unsettled.remove(sent);
      window.settled(sent.size, error == null);
      if (!Thread.currentThread().equals(sendingThread)) {
        // This callback is not running on the thread that sends, so it runs on the Kafka producer's
        // I/O thread. That proves that the I/O thread is alive.
        progressNanos = System.nanoTime();
      }
      notifyAll();
    }
    if (breaks) {
      close();
    }
  }

  private Refusal refusalOf(Sent sent, Exception error, boolean isFatal) {
    // A plain KafkaException means that the producer was closed, or that another record of the same
    // batch was refused. In both cases, this record is not at fault.
    if (isFatal ? isBroken : error.getClass() == KafkaException.class) {
      return leaderlessAggregates.contains(sent.aggregate)
          ? Refusal.of(
              new LeaderNotAvailableException("The partition has no leader"), sent.partition())
          : Refusal.CANCELLED;
    }
    return error instanceof RetriableException
        ? Refusal.of(error, sent.partition())
        : Refusal.of(error);
  }

  /**
   * Closes the producer if messages are waiting for a partition that has no leader. The outcome of
   * those messages is then a {@link Refusal}. Otherwise they would stay in flight until they
   * expire, and would fill the {@link SendWindow} in the meantime. If only probes are waiting, the
   * producer stays open.
   */
  void abandonLeaderless() {
    List<Sent> waiting;
    synchronized (this) {
      waiting = lastOfAggregate.values().stream().filter(sent -> sent.size > 0).toList();
    }
    Map<String, Set<Integer>> byTopic = new HashMap<>();
    Set<String> aggregates = new HashSet<>();
    for (Sent sent : waiting) {
      Set<Integer> partitions = byTopic.computeIfAbsent(sent.receipt.topic(), this::leaderlessOf);
      if (!partitions.isEmpty() && partitions.contains(sent.index())) {
        aggregates.add(sent.aggregate);
      }
    }
    if (!aggregates.isEmpty()) {
      synchronized (this) {
        leaderlessAggregates = aggregates;
      }
      close();
    }
  }

  /**
   * Returns the topic's partitions that have no leader. The producer keeps this metadata current
   * while it has records for such a partition.
   */
  private Set<Integer> leaderlessOf(String topic) {
    try {
      return producer.partitionsFor(topic).stream()
          .filter(partition -> partition.leader() == null || partition.leader().isEmpty())
          .map(PartitionInfo::partition)
          .collect(Collectors.toSet());
    } catch (KafkaException | IllegalStateException e) {
      // The error can be ignored here, because the waiting messages fail with the same cause.
      return Set.of();
    }
  }

  /** How often batches were split because a topic refused their size. */
  double splits() {
    return producer.metrics().values().stream()
        .filter(metric -> metric.metricName().name().equals("batch-split-total"))
        .mapToDouble(
            metric -> metric.metricValue() instanceof Number total ? total.doubleValue() : 0)
        .sum();
  }

  /**
   * Closes the producer at once. No outcome arrives after this method has returned, unless the
   * method is called from one of the producer's callbacks.
   */
  void close() {
    synchronized (this) {
      isBroken = true;
    }
    try {
      producer.close(Duration.ZERO);
    } catch (InterruptException e) {
      // Do not ignore an interrupted close, because the producer's thread may still be sending.
      throw e;
    } catch (KafkaException logged) {
      // Ignore the failure. The producer's I/O thread has already ended, so nothing more is sent.
      // Only a later step of closing has failed, such as closing the producer's metrics.
    }
  }
}
