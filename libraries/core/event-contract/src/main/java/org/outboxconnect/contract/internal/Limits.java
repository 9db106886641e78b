package org.outboxconnect.contract.internal;

/**
 * The limits of an event. For SQL callers, the outbox table's constraints enforce the same limits
 * on the payload, on the key and headers, and on the aggregate type.
 */
public final class Limits {

  /** The default limit for a payload, in bytes. */
  public static final int PAYLOAD_BYTES = 900_000;

  /**
   * The limit in bytes for the combined size of the aggregate ID, the event type and the headers.
   * The headers are measured as the text that PostgreSQL prints for their jsonb value.
   */
  public static final int KEY_AND_HEADERS_BYTES = 65_536;

  /**
   * The default limit for a record's key, value and headers together. It is just below Kafka's
   * default limit of 1 MiB.
   */
  public static final int RECORD_BYTES = 1_000_000;

  /** Kafka's limit for a topic name. */
  public static final int TOPIC_LENGTH = 249;

  /**
   * The maximum length of an aggregate type. The default topic name appends {@code .events} to the
   * type, and has to stay within {@link #TOPIC_LENGTH}.
   */
  public static final int AGGREGATE_TYPE_LENGTH = 242;

  private Limits() {}
}
