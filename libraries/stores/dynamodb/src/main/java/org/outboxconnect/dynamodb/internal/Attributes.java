package org.outboxconnect.dynamodb.internal;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;
import static software.amazon.awssdk.services.dynamodb.model.AttributeValue.fromS;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Map;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.document.internal.Item;
import org.outboxconnect.document.internal.StoredForm;
import software.amazon.awssdk.services.dynamodb.model.AttributeValue;
import software.amazon.awssdk.services.dynamodb.model.CancellationReason;
import software.amazon.awssdk.services.dynamodb.model.Put;
import software.amazon.awssdk.services.dynamodb.model.TransactWriteItem;

/**
 * Converts between stored events ({@link Item}) and DynamoDB's attribute values. An event's key has
 * two parts. The partition key is the aggregate's type and ID, separated by a space. The sort key
 * is the event's sequence number within its aggregate.
 */
public final class Attributes {

  public static final String AGGREGATE = "aggregate";

  /**
   * The sort key of an aggregate's counter. The counter is the item that holds the highest sequence
   * number of the aggregate's events.
   */
  public static final long COUNTER = 0;

  public static final String CONDITION_FAILED = "ConditionalCheckFailed";
  public static final String CONFLICT = "TransactionConflict";

  /**
   * The number that is added to an event's attribute {@code pending} to mark the event as held. A
   * <i>held</i> event has to wait, for example behind a parked event.
   *
   * <p>The attribute {@code pending} is the partition key of the index of unpublished events, and
   * normally contains the event's bucket, one of the 64 groups into which aggregates are divided.
   * Adding this number to {@code pending} moves the event to another partition of the index. Normal
   * polls do not read that partition.
   *
   * <p>The number is 2^64 so that the event's bucket can still be read. Every release of Outbox
   * Connect takes the bucket from the low 64 bits of {@code pending}, and the addition leaves those
   * bits unchanged.
   */
  private static final BigDecimal HELD = BigDecimal.valueOf(2).pow(64);

  private Attributes() {}

  /** Converts a whole number into an attribute value. */
  public static AttributeValue number(long value) {
    return AttributeValue.fromN(Long.toString(value));
  }

  /** The value of {@code pending} for a held event. */
  static AttributeValue held(int bucket) {
    return AttributeValue.fromN(HELD.add(BigDecimal.valueOf(bucket)).toPlainString());
  }

  /** Reads an attribute that is known to be a number. */
  public static long whole(Map<String, AttributeValue> item, String name) {
    return new BigDecimal(requireNonNull(item.get(name), name).n()).longValue();
  }

  /** The key of an event or counter. */
  public static Map<String, AttributeValue> key(String aggregate, long sequence) {
    return Map.of(AGGREGATE, fromS(aggregate), StoredForm.SEQUENCE, number(sequence));
  }

  /** Wraps a put as an action of a transaction. */
  public static TransactWriteItem action(Put put) {
    return TransactWriteItem.builder().put(put).build();
  }

  /**
   * Returns an action that puts an item, unless an item with the same key exists. The action
   * detects an existing item by its attribute {@code id}, so the items must have that attribute.
   */
  public static TransactWriteItem insert(String table, Map<String, AttributeValue> item) {
    return action(
        Put.builder()
            .tableName(table)
            .item(item)
            .conditionExpression("attribute_not_exists(id)")
            .build());
  }

  /** Converts an {@link Item#key} back into DynamoDB's key. */
  static Map<String, AttributeValue> key(String text) {
    String[] parts = text.split(" ", 2);
    return Map.of(AGGREGATE, fromS(parts[1]), StoredForm.SEQUENCE, AttributeValue.fromN(parts[0]));
  }

  static String aggregateOf(Item item) {
    return item.key().split(" ", 2)[1];
  }

  /**
   * Whether an action has caused its transaction to be cancelled. DynamoDB returns one reason for
   * each action of a cancelled transaction, even for the actions that did not fail.
   */
  public static boolean hasFailed(CancellationReason reason) {
    return reason.code() != null && !reason.code().equals("None");
  }

  /**
   * Whether a conflict or throttling has cancelled the action. The AWS SDK does not retry such a
   * cancellation, so the caller has to.
   */
  public static boolean isTemporary(CancellationReason reason) {
    return Set.of(CONFLICT, "ThrottlingError", "ProvisionedThroughputExceeded")
        .contains(reason.code());
  }

  /**
   * Sums the sizes in bytes of an item's attribute names, strings and binary values. Nested values
   * are not counted.
   */
  public static long textBytes(Map<String, AttributeValue> item) {
    return item.entrySet().stream()
        .mapToLong(each ->
            (each.getKey() + requireNonNullElse(each.getValue().s(), ""))
                    .getBytes(StandardCharsets.UTF_8)
                    .length
                + (long)
                    (each.getValue().b() == null
                        ? 0
                        : each.getValue().b().asByteBuffer().remaining()))
        .sum();
  }

  static Item item(Map<String, AttributeValue> attributes) {
    String aggregate = requireNonNull(attributes.get(AGGREGATE)).s();
    String[] parts = aggregate.split(" ", 2);
    return Item.of(
        requireNonNull(attributes.get(StoredForm.SEQUENCE)).n() + " " + aggregate,
        name ->
            switch (name) {
              case StoredForm.AGGREGATE_TYPE -> parts[0];
              case StoredForm.AGGREGATE_ID -> parts.length == 2 ? parts[1] : null;
              case StoredForm.HELD ->
                  valueOf(StoredForm.PENDING, attributes.get(StoredForm.PENDING))
                          instanceof BigDecimal lane
                      && lane.compareTo(HELD) >= 0;
              default -> valueOf(name, attributes.get(name));
            });
  }

  private static @Nullable Object valueOf(String name, @Nullable AttributeValue value) {
    if (value == null || value.type() == AttributeValue.Type.NUL) {
      return null;
    } else if (value.n() == null) {
      return requireNonNullElse(value.s(), value);
    }
    BigDecimal number = new BigDecimal(value.n());
    if (name.equals(StoredForm.SEQUENCE) && number.toBigInteger().bitLength() >= Long.SIZE) {
      return value;
    }
    return name.equals(StoredForm.CREATED_AT) || name.equals(StoredForm.PUBLISHED_AT)
        ? Instant.ofEpochMilli(number.longValue())
        : number;
  }

  /**
   * Maps each placeholder in the given expressions to its attribute name, such as {@code #kind} to
   * {@code kind}. Expressions need placeholders, because many attribute names are reserved words in
   * DynamoDB.
   */
  static Map<String, String> names(String expressions) {
    return Pattern.compile("#(\\w+)")
        .matcher(expressions)
        .results()
        .collect(
            Collectors.toMap(MatchResult::group, name -> name.group(1), (first, same) -> first));
  }
}
