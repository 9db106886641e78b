package org.outboxconnect.records.internal.header;

import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;

/**
 * Decides which timestamp the relay gives a record from {@code OutboxProducer}, the Kafka producer
 * that writes to the outbox. A timestamp that the application has set is always kept.
 *
 * <p>If the application set no timestamp, the record normally gets the time at which the
 * application sent it. But Kafka's retention counts from the timestamp, so Kafka could immediately
 * delete a record that arrives late with that old time. The time of the send therefore
 * <i>expires</i> after {@code maxAgeMillis}. A record that the relay delivers after that gets the
 * relay's current time instead.
 *
 * @param maxAgeMillis how long a record keeps the time of its send; -1 for no limit
 */
public record SendTimes(long maxAgeMillis) {

  /** The {@link #expiry} of a timestamp that is never replaced. */
  public static final long NEVER = Long.MAX_VALUE;

  /** The Connect header that carries the {@link #expiry} from the CDC task to the SMTs. */
  public static final String EXPIRY_NOTE = "__connect.outbox.expiry";

  private static final String KEY = "timestamp.max.age.ms";
  private static final String DOC =
      "How long a record from OutboxProducer keeps the time of its send, if it has no timestamp of"
          + " its own. A later delivery, retry or replay gets the relay's time, so that the topic's"
          + " retention does not delete it at once. With -1, it always keeps the send's.";

  /**
   * The default for {@code maxAgeMillis}, which is five minutes. For comparison, Kafka's own
   * producer by default gives up on a record after at most three minutes ({@code max.block.ms} plus
   * {@code delivery.timeout.ms}).
   */
  private static final long DEFAULT_MILLIS = 300_000;

  /** Adds the definition of {@code timestamp.max.age.ms} to a relay's {@code ConfigDef}. */
  public static ConfigDef addTo(ConfigDef settings) {
    return settings.define(
        KEY,
        ConfigDef.Type.LONG,
        DEFAULT_MILLIS,
        ConfigDef.Range.atLeast(-1),
        ConfigDef.Importance.LOW,
        DOC,
        "Timestamps",
        1,
        ConfigDef.Width.SHORT,
        "Maximum age of a send's time");
  }

  /** Reads the maximum age from the relay's settings. */
  public static SendTimes of(AbstractConfig settings) {
    return new SendTimes(settings.getLong(KEY));
  }

  /**
   * Returns the time, in epoch milliseconds, after which the relay's current time replaces the
   * record's timestamp.
   *
   * @param headers the text of the JSON column {@code headers}, which may be malformed
   */
  public long expiry(Envelope.@Nullable Original original, @Nullable String headers) {
    if (original == null || maxAgeMillis < 0 || maxAgeMillis > NEVER - original.timestamp()) {
      return NEVER;
    }
    return Long.toString(original.timestamp()).equals(HeaderSet.member(headers, Envelope.SENT_AT))
        ? original.timestamp() + maxAgeMillis
        : NEVER;
  }

  /**
   * Returns the record's original timestamp, or null if that has expired. Null means that the
   * record gets the current time.
   */
  public static @Nullable Long timestamp(Envelope.Original original, long expiry) {
    return System.currentTimeMillis() > expiry ? null : original.timestamp();
  }

  /**
   * Returns the timestamp for a record of the CDC relay, or null if that timestamp has expired. It
   * reads the expiry from the record's header {@link #EXPIRY_NOTE}. Null means that the record gets
   * the current time.
   */
  public static @Nullable Long timestamp(Envelope.Original original, PriorHeaders noted) {
    return timestamp(
        original, noted.last(EXPIRY_NOTE) instanceof String note ? Long.parseLong(note) : NEVER);
  }
}
