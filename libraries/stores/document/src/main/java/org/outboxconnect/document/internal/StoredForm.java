package org.outboxconnect.document.internal;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.zip.CRC32;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.contract.internal.InvalidInputException;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.StoreSession;

/**
 * Defines how an outbox is laid out in a document store: the names of the collections and fields,
 * and the values that writers, relays and tools must agree on. See docs/guides/document-stores.md.
 */
public final class StoredForm {

  /**
   * The version of the layout that this class defines. Each outbox stores the version of its own
   * layout in {@link Metadata#VERSION}.
   */
  public static final int VERSION = 1;

  public static final String ID = "id";
  public static final String AGGREGATE_TYPE = "aggregate_type";
  public static final String AGGREGATE_ID = "aggregate_id";
  public static final String SEQUENCE = "sequence";
  public static final String EVENT_TYPE = "event_type";
  public static final String PAYLOAD = "payload";
  public static final String HEADERS = "headers";
  public static final String SIZE = "size";
  public static final String CREATED_AT = "created_at";

  /**
   * The field that holds an event's bucket. A <i>bucket</i> is a group of aggregates, and the
   * relays divide the buckets among themselves. Only unpublished events have this field, so the
   * index on the field stays small.
   */
  public static final String PENDING = "pending";

  /**
   * The field that marks an unpublished event as held. A relay holds an event that has to wait, for
   * example behind an earlier event that cannot be sent. This field is then true, and normal polls
   * skip the event. In DynamoDB and Firestore, the field is not stored, but derived from {@link
   * #PENDING}.
   */
  public static final String HELD = "relay_held";

  /**
   * The field of a query result that holds the event's size. The database server computes this size
   * during the query, whereas {@link #SIZE} is stored with the event.
   */
  public static final String MEASURED_SIZE = "measured_size";

  public static final String PUBLISHED_AT = "published_at";
  public static final String EXPIRES_AT = "expires_at";
  public static final String REPLAY = "replay";

  /**
   * The field that holds the highest sequence number of an aggregate's events. Each aggregate has a
   * counter record, which contains this field.
   */
  public static final String LAST = "last";

  /**
   * The names of the fields that summarize an event. The list omits the event's payload, headers
   * and ID.
   */
  public static final List<String> SUMMARY =
      List.of(
          AGGREGATE_TYPE,
          AGGREGATE_ID,
          SEQUENCE,
          EVENT_TYPE,
          SIZE,
          CREATED_AT,
          PENDING,
          HELD,
          PUBLISHED_AT,
          REPLAY);

  public static final String INBOX = "inbox";
  public static final String COUNTERS_SUFFIX = "_counters";
  public static final String STATE_SUFFIX = "_state";

  /**
   * The key of the record in which the {@link SharedState} is stored. That record also marks the
   * outbox as installed.
   */
  public static final String STATE_KEY = "state";

  public static final Set<Integer> ALL_BUCKETS =
      IntStream.range(0, StoreSession.BUCKETS).boxed().collect(Collectors.toUnmodifiableSet());

  /** A regular expression for an event's ID. */
  public static final String UUID_FORM = "[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}";

  /** A regular expression for the key of an inbox entry. */
  public static final String INBOX_KEY_FORM = "[^:]+:" + UUID_FORM;

  private StoredForm() {}

  /** The bucket of an aggregate: the CRC-32 of its ID in UTF-8, modulo the number of buckets. */
  public static int bucketOf(String aggregateId) {
    CRC32 checksum = new CRC32();
    checksum.update(aggregateId.getBytes(StandardCharsets.UTF_8));
    return (int) (checksum.getValue() % StoreSession.BUCKETS);
  }

  /**
   * Groups events by {@link Event#aggregate}. The events of each aggregate keep the order that they
   * have in {@code rows}.
   */
  public static Map<String, List<OutboxWriter.Row>> byAggregate(List<OutboxWriter.Row> rows) {
    return rows.stream()
        .collect(
            Collectors.groupingBy(
                row -> row.aggregateType() + " " + row.aggregateId(),
                TreeMap::new,
                Collectors.toList()));
  }

  /** The fields of a new event, except its ID and its time. */
  public static Map<String, Object> fieldsOf(OutboxWriter.Row row, long sequence) {
    Map<String, Object> fields = new LinkedHashMap<>();
    fields.put(AGGREGATE_TYPE, row.aggregateType());
    fields.put(AGGREGATE_ID, row.aggregateId());
    fields.put(SEQUENCE, sequence);
    fields.put(EVENT_TYPE, row.eventType());
    fields.put(PAYLOAD, row.payload());
    fields.put(HEADERS, row.headers());
    fields.put(SIZE, row.payload().length() + row.headers().length());
    fields.put(PENDING, bucketOf(row.aggregateId()));
    return fields;
  }

  /**
   * Validates the name of an outbox, and returns it without the double quotes that may surround it
   * as an SQL identifier.
   *
   * @throws IllegalArgumentException if the name is invalid or reserved
   */
  public static String requireName(String given) {
    String name = given.replaceFirst("^\"(.*)\"$", "$1");
    if (!name.matches("[A-Za-z][\\w-]{2,99}")
        || name.equals(INBOX)
        || name.endsWith(COUNTERS_SUFFIX)
        || name.endsWith(STATE_SUFFIX)) {
      throw new InvalidInputException(
          "The outbox name is invalid",
          "use 3 to 100 letters, digits, _ and -, beginning with a letter; inbox and the endings _counters and _state are reserved");
    }
    return name;
  }

  /**
   * Derives the names of outboxes from the given names of collections. An outbox is recognized by
   * its state collection, whose name ends in {@link #STATE_SUFFIX}.
   */
  public static List<String> outboxesAmong(Stream<String> collections) {
    return collections
        .filter(name -> name.matches("[A-Za-z][\\w-]{2,99}" + STATE_SUFFIX))
        .map(name -> name.substring(0, name.length() - STATE_SUFFIX.length()))
        .sorted()
        .toList();
  }

  /**
   * Validates a consumer's name and retention, and returns the prefix of that consumer's keys in
   * the inbox.
   *
   * @throws IllegalArgumentException if the name or the retention is invalid
   */
  public static String inboxPrefix(String consumer, Duration retention) {
    Inbox.forConsumer(consumer);
    if (retention.compareTo(Duration.ofHours(1)) < 0 || retention.toDays() > 36_500) {
      throw new IllegalArgumentException(
          "The inbox's retention is %s, expected an hour to 100 years. [Hint: choose more than the topics' retention.ms]"
              .formatted(retention));
    }
    return URLEncoder.encode(consumer, StandardCharsets.UTF_8) + ":";
  }
}
