package org.outboxconnect.bench.relay;

/**
 * The moments of one drain, in seconds since its clock started.
 *
 * @param first when the first event arrived
 * @param inKafka when the last event arrived
 * @param deleted when the relay had also deleted the rows
 * @param end when the slot had also passed the events, or {@code deleted} if that was not awaited
 */
public record DrainTimes(int events, double first, double inKafka, double deleted, double end) {

  /** Returns the events per second of a drain that counts until one of these moments. */
  public double rateUntil(double seconds) {
    return events / seconds;
  }

  /** Returns the events per second until the end. */
  public double rate() {
    return rateUntil(end);
  }
}
