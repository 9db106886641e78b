package org.outboxconnect.client;

import static java.util.Objects.requireNonNull;

import java.io.Serializable;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.event.EventFault;
import org.outboxconnect.client.internal.event.HeadersJson;
import org.outboxconnect.client.internal.tracing.TraceContext;
import org.outboxconnect.contract.internal.Envelope;

/** Holds validated events as the schema's write functions take them: one array per column. */
final class EventColumns implements Serializable {
  private static final long serialVersionUID = 1L;

  // Limits the total length of the payloads and headers of one call. A message to PostgreSQL cannot
  // exceed 1 GiB, and the driver copies it more than once.
  private static final long MAX_CHARACTERS = 256L << 20;

  private final String[] ids;
  private final String[] aggregateTypes;
  private final String[] aggregateIds;
  private final String[] eventTypes;
  private final String[] payloads;
  private final String[] headers;
  private final @Nullable String[] topics;
  private long characters;
  private int firstBinary = OutboxException.NO_EVENT;

  private EventColumns(int size) {
    ids = new String[size];
    aggregateTypes = new String[size];
    aggregateIds = new String[size];
    eventTypes = new String[size];
    payloads = new String[size];
    headers = new String[size];
    topics = new String[size];
  }

  /**
   * Validates the events, and converts them to columns. A large payload is uploaded to external
   * storage, such as S3, and its column gets a reference to the upload. The uploads begin only
   * after all events have passed validation.
   *
   * @param trace the caller's trace context, which is added to the events that have no trace
   *     context of their own
   */
  static EventColumns of(
      List<OutboxEvent> events, EventRules rules, PayloadRules payloads, TraceContext trace) {
    EventColumns columns = new EventColumns(events.size());
    List<Integer> uploads = new ArrayList<>();
    for (int i = 0; i < events.size(); i++) {
      int index = i;
      OutboxEvent event = requireNonNull(events.get(i), () -> "events[%d]".formatted(index));
      try {
        HeadersJson headers = rules.check(event, trace);
        if (payloads.check(event)) {
          uploads.add(i);
          event = LargePayloads.placeholder(event);
          headers = rules.check(event, trace);
        }
        columns.set(i, event, headers);
      } catch (EventFault fault) {
        throw new InvalidEventException(event, i, events.size(), fault);
      }
    }
    columns.requireDistinctIds(events);
    for (int i : uploads) {
      String reference = requireNonNull(payloads.large()).upload(events.get(i), i);
      columns.payloads[i] = stored(LargePayloads.placeholder(events.get(i)), reference);
    }
    return columns;
  }

  /** Joins several lists of validated events, in their order. */
  static EventColumns concat(List<EventColumns> parts) {
    EventColumns all = new EventColumns(parts.stream().mapToInt(EventColumns::size).sum());
    List<String[]> targets = all.arrays();
    int start = 0;
    for (EventColumns part : parts) {
      List<String[]> sources = part.arrays();
      for (int column = 0; column < sources.size(); column++) {
        System.arraycopy(sources.get(column), 0, targets.get(column), start, part.size());
      }
      System.arraycopy(part.topics, 0, all.topics, start, part.size());
      if (all.firstBinary == OutboxException.NO_EVENT
          && part.firstBinary != OutboxException.NO_EVENT) {
        all.firstBinary = start + part.firstBinary;
      }
      all.characters += part.characters;
      start += part.size();
    }
    return all;
  }

  /**
   * Refuses a list in which two events have the same ID, because not every write function of the
   * schema detects that.
   */
  private void requireDistinctIds(List<OutboxEvent> events) {
    if (ids.length == 1) {
      return;
    }
    Map<String, Integer> indexes = new HashMap<>(2 * ids.length);
    for (int i = 0; i < ids.length; i++) {
      Integer earlier = indexes.putIfAbsent(ids[i], i);
      if (earlier != null) {
        EventFault fault =
            new EventFault(
                "it has the same id as the event at index %d".formatted(earlier),
                "append each event once; omit the id to have a new one generated");
        throw new InvalidEventException(events.get(i), i, ids.length, fault);
      }
    }
  }

  private void set(int i, OutboxEvent event, HeadersJson headersJson) throws EventFault {
    ids[i] = event.id().toString();
    aggregateTypes[i] = event.aggregateType();
    aggregateIds[i] = event.aggregateId();
    eventTypes[i] = event.eventType();
    payloads[i] = stored(event, event.payload().column());
    topics[i] = event.topic().orElse(null);
    headers[i] = headersJson.json();
    if (firstBinary == OutboxException.NO_EVENT && !event.isJson()) {
      firstBinary = i;
    }
    characters += payloads[i].length() + headers[i].length();
    if (characters > MAX_CHARACTERS) {
      throw new EventFault(
          "the list's payloads and headers exceed %d characters at this event"
              .formatted(MAX_CHARACTERS),
          "append the events in several calls of the same transaction");
    }
  }

  /**
   * Returns the text to store in the column {@code payload}. That is normally {@code value} itself.
   * The exception is an event with an <i>explicit topic</i>. Such an event names its own topic,
   * instead of using the topic of its aggregate type. Its text is an {@link Envelope} that contains
   * both the value and the topic.
   */
  static String stored(OutboxEvent event, String value) {
    return event.topic().isEmpty()
        ? value
        : new Envelope(event.topic().get(), event.payload().format(), value, event.original())
            .toJson();
  }

  /** Returns the explicit topic of each event, with null for an event that has none. */
  List<@Nullable String> topics() {
    return Arrays.asList(topics);
  }

  /**
   * Returns the index of the first event that has a binary payload or is a tombstone. Returns
   * {@link OutboxException#NO_EVENT} if all payloads are JSON.
   */
  int firstBinary() {
    return firstBinary;
  }

  /** The IDs, in the order of the events. */
  List<String> ids() {
    return List.of(ids);
  }

  /** The total length of the payloads and headers. */
  long characters() {
    return characters;
  }

  int size() {
    return ids.length;
  }

  /**
   * Returns the arguments for the write function in PostgreSQL. If an event has an explicit topic,
   * the JSON object of its headers gets an extra member that names the topic. That member makes the
   * function check whether the topic is allowed. See {@link Envelope#TOPIC_MEMBER}.
   */
  List<String[]> arguments() {
    String[] given = headers.clone();
    for (int i = 0; i < given.length; i++) {
      if (topics[i] != null) {
        given[i] =
            "{\"" + Envelope.TOPIC_MEMBER + "\":\"" + topics[i] + "\"," + given[i].substring(1);
      }
    }
    return List.of(ids, aggregateTypes, aggregateIds, eventTypes, payloads, given);
  }

  /**
   * Returns the columns as the table stores them, without the extra member that {@link #arguments}
   * adds to the headers.
   */
  List<String[]> arrays() {
    return List.of(ids, aggregateTypes, aggregateIds, eventTypes, payloads, headers);
  }

  List<OutboxWriter.Row> rows() {
    return IntStream.range(0, ids.length)
        .mapToObj(i ->
            new OutboxWriter.Row(
                ids[i], aggregateTypes[i], aggregateIds[i], eventTypes[i], payloads[i], headers[i]))
        .toList();
  }

  /**
   * Returns the aggregate types and the aggregate IDs, as arguments for the statement that locks
   * the events' aggregates.
   */
  List<String[]> aggregates() {
    return List.of(aggregateTypes, aggregateIds);
  }
}
