package org.outboxconnect.records.internal.header;

import java.net.URI;
import java.net.URISyntaxException;
import java.time.OffsetDateTime;
import java.time.format.DateTimeParseException;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.HeaderNames;

/**
 * Adds the headers that make a record a CloudEvent. It follows the binary content mode of the Kafka
 * binding of CloudEvents 1.0, in which each attribute is a record header.
 */
public final class CloudEvents {

  public static final String PREFIX = "ce_";

  /**
   * The header for the attribute {@code source}.
   *
   * <p>The header also serves as a note to the SMT {@code OutboxGuard}, which checks a record's
   * size before the CloudEvents headers are added. {@code OutboxCdcSource} sets this one header in
   * advance, so that {@code OutboxGuard} knows that it has to count the CloudEvents headers too.
   */
  public static final String SOURCE = "ce_source";

  /**
   * An upper bound for the fixed part of the CloudEvents headers, in bytes. The fixed part does not
   * depend on the event. It consists of all header names, the value of {@code ce_source}, and
   * constant values such as the specification's version.
   */
  public static final int FIXED_BYTES = 512;

  static final String CONTENT_TYPE = "content-type";
  static final int MAX_SOURCE_LENGTH = 255;

  private CloudEvents() {}

  static void requireSource(String key, @Nullable Object value) {
    if (!(value instanceof String source
        && source.length() <= MAX_SOURCE_LENGTH
        && isUri(source))) {
      throw new ConfigException(
          key,
          value,
          "Expected a URI reference of at most %d ASCII characters. [Hint: for example /shop/orders]"
              .formatted(MAX_SOURCE_LENGTH));
    }
  }

  /**
   * Adds the CloudEvents attributes to an event's headers. It first removes any existing {@code
   * ce_} header that is not a valid attribute.
   *
   * @param contentType the content type of the record's value; null if it has no content type
   */
  static void addTo(
      HeaderTexts texts, String source, String aggregateId, @Nullable String contentType) {
    texts.forEach((name, text) -> {
      if (name.startsWith(PREFIX) && !isAttribute(name.substring(PREFIX.length()), text)) {
        texts.remove(name);
      }
    });
    texts.put("ce_specversion", "1.0");
    texts.put(SOURCE, source);
    texts.put("ce_subject", aggregateId);
    // Take ce_id from the header eventId, which stays the same when an event is sent again. The
    // header id is not used, because it can hold an ID from an application's own (adopted) outbox
    // table, and such an ID is not unique across outboxes.
    copy(texts, HeaderNames.EVENT_ID, "ce_id");
    copy(texts, HeaderNames.EVENT_TYPE, "ce_type");
    copy(texts, HeaderNames.CREATED_AT, "ce_time");
    if (texts.get(HeaderNames.TRACEPARENT) != null) {
      // Remove any existing ce_tracestate, because it belongs to the ce_traceparent that is about
      // to be replaced.
      texts.remove("ce_tracestate");
      copy(texts, HeaderNames.TRACEPARENT, "ce_traceparent");
      copy(texts, HeaderNames.TRACESTATE, "ce_tracestate");
    }
    if (contentType != null) {
      texts.put(CONTENT_TYPE, contentType);
    }
  }

  private static void copy(HeaderTexts texts, String from, String to) {
    String text = texts.get(from);
    if (text != null) {
      texts.put(to, text);
    }
  }

  /**
   * Whether this is a valid CloudEvents attribute. One invalid attribute would make a CloudEvents
   * reader reject the whole record.
   */
  private static boolean isAttribute(String name, String text) {
    return switch (name) {
      // An attribute needs a name. The data and its content type must not be ce_ headers, because
      // the record's value and the header content-type carry them.
      case "", "data", "datacontenttype" -> false;
      case "time" -> isTime(text);
      case "dataschema" -> isUri(text) && URI.create(text).isAbsolute();
      default -> name.chars().allMatch(c -> (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'));
    };
  }

  private static boolean isUri(String text) {
    try {
      return text.chars().allMatch(c -> c < 0x80) && new URI(text).toString().equals(text);
    } catch (URISyntaxException e) {
      return false;
    }
  }

  private static boolean isTime(String text) {
    try {
      var unused = OffsetDateTime.parse(text);
      return true;
    } catch (DateTimeParseException e) {
      return false;
    }
  }
}
