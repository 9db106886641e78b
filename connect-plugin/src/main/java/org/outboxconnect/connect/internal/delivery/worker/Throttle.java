package org.outboxconnect.connect.internal.delivery.worker;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Recognizes the pause that a Kafka quota imposes on the producer after a request. The pause can
 * last minutes, and the producer's metrics stop showing it before it is over. This class therefore
 * remembers when the pause will end. Not thread-safe.
 */
public final class Throttle {

  private static final Logger LOG = LoggerFactory.getLogger(Throttle.class);

  private final ProducerMetrics producer;
  private double mostSent;
  private double splits;
  private long sentMillis;
  private long untilMillis;
  private boolean logged;

  /** Creates an instance that reads this producer's metrics. */
  public Throttle(ProducerMetrics producer) {
    this.producer = producer;
  }

  /**
   * Whether a quota is pausing the producer now. While the result is true, the caller does not
   * count the wait for Kafka as a stall.
   *
   * <p>A stuck producer can also use up the quota, by retrying requests or by splitting batches and
   * sending them again. The caller has to see that as a stall, so this method does not report a
   * pause that retries or splits have caused.
   */
  public boolean isPausing(long nowMillis) {
    double sent = producer.value("record-send-total") - producer.value("record-retry-total");
    double splitsBefore = splits;
    splits = producer.batchSplits();
    if (sent > mostSent) {
      mostSent = sent;
      sentMillis = splits > splitsBefore ? sentMillis : nowMillis;
    }
    double pauseMillis = producer.value("produce-throttle-time-max");
    if (pauseMillis > 0) {
      untilMillis = Math.max(untilMillis, sentMillis + (long) pauseMillis);
    }
    boolean isPausing = nowMillis < untilMillis;
    if (isPausing && !logged) {
      logged = true;
      LOG.warn(
          "Kafka is throttling the task's producer, which delays events. This is logged once. [Hint: raise the quota of the producer's user or client ID]");
    }
    return isPausing;
  }
}
