package org.outboxconnect.relay.internal.kafka;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.engine.Message;
import org.outboxconnect.relay.internal.engine.Outcomes.Receipt;
import org.outboxconnect.relay.internal.engine.Refusal;

/**
 * A producer that never lets an event overtake a failed one of its aggregate.
 *
 * <p>A Kafka producer continues after a refusal or an expiry. This one cancels the aggregate's
 * later messages instead. If one of them is already in Kafka's buffer, the only way is to close the
 * producer from its callback, which cancels all others too.
 */
final class OrderedProducer {

  /** The buffer is four times as large, so that a send rarely waits for memory. */
  private static final long MAX_CHARACTERS_IN_FLIGHT = 8L * 1024 * 1024;

  private final Producer<byte[], Message> producer;
  private final BiConsumer<String, @Nullable Exception> onOutcome;
  private final Map<String, Receipt> lastOfAggregate = new HashMap<>();
  private final Set<String> failedAggregates = new HashSet<>();
  private long charactersInFlight;
  private boolean isBroken;

  /**
   * Takes over a producer.
   *
   * @param onOutcome gets the topic, and the error unless Kafka has acknowledged the message
   */
  OrderedProducer(
      Producer<byte[], Message> producer, BiConsumer<String, @Nullable Exception> onOutcome) {
    this.producer = producer;
    this.onOutcome = onOutcome;
  }

  /** Whether it cancels every message, and has to be replaced. */
  synchronized boolean isBroken() {
    return isBroken;
  }

  /** The caller then takes all outcomes, and holds back the aggregates that have failed. */
  synchronized boolean awaitRoom(long maxMillis) throws InterruptedException {
    long end = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(maxMillis);
    while (charactersInFlight > MAX_CHARACTERS_IN_FLIGHT && end - System.nanoTime() > 0) {
      TimeUnit.NANOSECONDS.timedWait(this, end - System.nanoTime());
    }
    failedAggregates.clear();
    return !isBroken && charactersInFlight <= MAX_CHARACTERS_IN_FLIGHT;
  }

  void send(Message message) {
    Receipt receipt = message.receipt();
    String aggregate = receipt.event().aggregate();
    int size = message.payload().length();
    if (!begin(aggregate, receipt, size)) {
      receipt.settle(Refusal.CANCELLED);
      return;
    }
    try {
      var unused =
          producer.send(
              new ProducerRecord<>(
                  message.topic(), message.key().getBytes(StandardCharsets.UTF_8), message),
              (metadata, error) -> complete(aggregate, receipt, size, error, false));
    } catch (KafkaException | IllegalStateException e) { // closed, or unusable after an error
      complete(aggregate, receipt, size, e, true);
    }
  }

  /** Fails a message without sending it. */
  void fail(Message message, Exception error) {
    Receipt receipt = message.receipt();
    String aggregate = receipt.event().aggregate();
    if (begin(aggregate, receipt, 0)) {
      complete(aggregate, receipt, 0, error, false);
    } else {
      receipt.settle(Refusal.CANCELLED);
    }
  }

  private synchronized boolean begin(String aggregate, Receipt receipt, int size) {
    if (isBroken || failedAggregates.contains(aggregate)) {
      return false;
    }
    lastOfAggregate.put(aggregate, receipt);
    charactersInFlight += size;
    return true;
  }

  private void complete(
      String aggregate, Receipt receipt, int size, @Nullable Exception error, boolean isFatal) {
    boolean breaks;
    synchronized (this) {
      boolean isLast = lastOfAggregate.remove(aggregate, receipt);
      // A plain KafkaException comes from a closed producer, or another record of the same batch.
      boolean isCancelled =
          error != null && (isFatal ? isBroken : error.getClass() == KafkaException.class);
      breaks = error != null && !isBroken && (isFatal || !isLast);
      isBroken |= breaks;
      if (error != null) {
        failedAggregates.add(aggregate);
      }
      if (!isCancelled) {
        onOutcome.accept(receipt.topic(), error);
      }
      receipt.settle(isCancelled ? Refusal.CANCELLED : error == null ? null : Refusal.of(error));
      charactersInFlight -= size;
      notifyAll();
    }
    if (breaks) {
      close();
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

  /** Unless a callback calls it, every message has its outcome when it returns. */
  void close() {
    synchronized (this) {
      isBroken = true;
    }
    producer.close(Duration.ZERO);
  }
}
