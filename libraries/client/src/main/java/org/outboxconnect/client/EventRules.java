package org.outboxconnect.client;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.Text;
import org.outboxconnect.client.internal.event.EventFault;
import org.outboxconnect.client.internal.event.HeadersJson;
import org.outboxconnect.client.internal.event.TopicPattern;
import org.outboxconnect.client.internal.tracing.TraceContext;
import org.outboxconnect.contract.internal.Blank;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.contract.internal.Limits;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.Topics;

/**
 * Refuses events that PostgreSQL could not store or Kafka could not deliver. The table's CHECK
 * constraints enforce the same rules for other writers.
 *
 * @param topics the pattern that turns an aggregate type into a topic name. An event is refused if
 *     the resulting name is invalid
 * @param explicit the topics that an event may name explicitly, instead of getting its topic from
 *     its aggregate type; null if only the database or the relay checks explicit topics
 * @param isOneTable whether the writer uses the one-table setup. Its connector delivers only events
 *     that get their topic from their aggregate type
 */
record EventRules(TopicPattern topics, @Nullable ExplicitTopics explicit, boolean isOneTable) {

  static final int DEFAULT_MAX_PAYLOAD_BYTES = Limits.PAYLOAD_BYTES;

  private static final int SHOWN = 80;

  /**
   * Checks an event and returns its headers as JSON.
   *
   * @param trace the trace context to add to the headers, as far as it fits within their size
   *     limit. Nothing is added to an event that has its own trace context, or to an event that
   *     comes from {@link OutboxProducer}.
   */
  HeadersJson check(OutboxEvent event, TraceContext trace) throws EventFault {
    if (isOneTable) {
      checkForOneTable(event);
    }
    if (event.topic().isPresent()) {
      checkTopic(event.topic().get());
      TopicPattern.DEFAULT.checkType(event.aggregateType());
    } else {
      topics.checkType(event.aggregateType());
    }
    checkText("aggregate id", event.aggregateId());
    checkText("event type", event.eventType());
    checkHeaders(event.headers());
    HeadersJson headers = HeadersJson.of(storedHeaders(event));
    int room = roomBesides(headers, event);
    return event.original() == null
        ? trace.addTo(headers, event.headers().keySet(), room)
        : headers;
  }

  private static void checkForOneTable(OutboxEvent event) throws EventFault {
    if (event.topic().isPresent()) {
      throw new EventFault(
          "it has an explicit topic, which the one-table setup cannot deliver",
          "let the aggregate type choose the topic, or move to the full installation as in docs/guides/one-table.md");
    }
  }

  private static Map<String, String> storedHeaders(OutboxEvent event) {
    PayloadFormat format =
        event.topic().isPresent() ? PayloadFormat.BYTES : event.payload().format();
    if (format == PayloadFormat.JSON) {
      return event.headers();
    }
    Map<String, String> marked = new LinkedHashMap<>(event.headers());
    marked.put(PayloadFormat.MARKER, format.marker());
    return marked;
  }

  private void checkTopic(String topic) throws EventFault {
    if (!Topics.isLegal(topic) || Topics.isKafkasOwn(topic)) {
      throw new EventFault(
          "topic [%s] is invalid or reserved by Kafka".formatted(Text.printable(topic, SHOWN)),
          "use at most 249 ASCII letters, digits, '.', '_' and '-'");
    } else if (explicit != null && !explicit.matches(topic)) {
      throw new EventFault(
          "topic [%s] is not among the relay's explicit topics [%s]".formatted(topic, explicit),
          "add it to the relay's explicit.topics, in Spring Boot to outbox.kafka.topics");
    }
  }

  private static void checkText(String what, String text) throws EventFault {
    if (Blank.faultOf(text) != null) {
      throw new EventFault(what + " is blank", "set a non-blank " + what);
    }
    checkStorable(() -> what, text);
  }

  private static void checkStorable(Supplier<String> what, String text) throws EventFault {
    Optional<String> unstorable = Text.unstorable(text);
    if (unstorable.isPresent()) {
      throw new EventFault(
          "%s contains %s, which PostgreSQL cannot store".formatted(what.get(), unstorable.get()),
          "remove the character, and do not truncate strings inside a surrogate pair");
    }
  }

  private static void checkHeaders(Map<String, String> headers) throws EventFault {
    for (Map.Entry<String, String> header : headers.entrySet()) {
      checkHeaderName(header.getKey());
      checkStorable(() -> "the value of " + shown(header.getKey()), header.getValue());
    }
  }

  private static void checkHeaderName(String name) throws EventFault {
    if (HeaderNames.isReserved(name)) {
      throw new EventFault(
          shown(name) + " has a reserved name",
          "rename the header; the reserved names are " + HeaderNames.reserved());
    }
    checkStorable(() -> "the name of " + shown(name), name);
  }

  private static String shown(String headerName) {
    return "header [%s]".formatted(Text.printable(headerName, SHOWN));
  }

  /** Returns by how many bytes the headers may still grow, or throws if they exceed the limit. */
  private static int roomBesides(HeadersJson headers, OutboxEvent event) throws EventFault {
    int bytes =
        Text.utf8Length(event.aggregateId())
            + Text.utf8Length(event.eventType())
            + headers.renderedBytes();
    if (bytes > Limits.KEY_AND_HEADERS_BYTES) {
      throw new EventFault(
          "aggregate id, event type and headers have %d bytes together, more than %d"
              .formatted(bytes, Limits.KEY_AND_HEADERS_BYTES),
          "move content from the headers into the payload");
    }
    return Limits.KEY_AND_HEADERS_BYTES - bytes;
  }
}
