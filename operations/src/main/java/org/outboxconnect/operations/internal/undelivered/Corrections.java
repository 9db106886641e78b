package org.outboxconnect.operations.internal.undelivered;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.Topics;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.TextFile;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.records.internal.header.Envelopes;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import picocli.CommandLine.Option;

/**
 * Defines the options with which an operator corrects an event in a command such as {@code
 * outboxctl parked retry}, and applies those corrections to the event.
 */
final class Corrections {

  /**
   * The names that {@code --set} accepts although they are not columns of the outbox. If an event
   * names its own topic, its column {@code payload} holds an {@link Envelope}. The envelope is a
   * JSON object that contains the event's value together with the parts that are listed here.
   */
  private static final List<String> PARTS = List.of("topic", "partition", "key", "timestamp");

  private static final String CONTENT_TYPE = "content-type";
  private static final ObjectMapper JSON =
      new ObjectMapper().enable(DeserializationFeature.FAIL_ON_TRAILING_TOKENS);

  @Option(
      names = "--set",
      paramLabel = "NAME=VALUE",
      description =
          "Correct aggregate_type, aggregate_id, event_type, payload or headers; the topic of an event that has an explicit one; or partition, key or timestamp of a producer's record. An empty partition or key removes it. A timestamp is epoch milliseconds, an ISO time or now. Repeatable.")
  private Map<String, String> given = new LinkedHashMap<>();

  @Option(
      names = "--payload-file",
      paramLabel = "FILE",
      description = "The corrected payload: JSON, or the exact bytes if the event is binary.")
  private @Nullable Path payloadFile;

  private byte @Nullable [] payload;
  private @Nullable Long timestamp;

  /** Reads and validates the options. Call this method before any correction is applied. */
  void prepare(Selection selection, Plan plan) {
    List<String> known = Stream.concat(ParkedEvents.COLUMNS.stream(), PARTS.stream()).toList();
    if (!known.containsAll(given.keySet())) {
      throw CommandException.usage("--set names an unknown column", "use one of " + known);
    } else if (has("topic") && !Topics.isLegal(get("topic"))) {
      throw CommandException.usage(
          "--set topic is not a topic name", "use up to 249 letters, digits and . _ -");
    } else if (has("partition") && !get("partition").matches("\\d{0,9}")) {
      throw CommandException.usage(
          "--set partition is not a partition", "give a number from 0, or nothing to remove it");
    }
    timestamp =
        has("timestamp") ? millis(get("timestamp"), plan.context().terminal().clock()) : null;
    if (payloadFile != null) {
      payload = TextFile.bytes(payloadFile);
      given.put("payload", "");
    } else if (has("payload")) {
      payload = get("payload").getBytes(UTF_8);
    }
    if (payload != null && selection.ids().size() != 1) {
      throw CommandException.usage("A corrected payload is for one event", "give exactly one ID");
    } else if (!isEmpty()) {
      plan.note("Columns to correct: %s.".formatted(String.join(", ", given.keySet())));
    }
  }

  private static long millis(String time, Clock clock) {
    if (time.matches("\\d{1,18}")) {
      return Long.parseLong(time);
    }
    long millis =
        time.equals("now")
            ? clock.millis()
            : Times.time("--set timestamp", time, clock, reading -> {}).toEpochMilli();
    if (millis < 0) {
      throw CommandException.usage("--set timestamp is before 1970", "give a later time, or now");
    }
    return millis;
  }

  boolean isEmpty() {
    return given.isEmpty();
  }

  boolean has(String name) {
    return given.containsKey(name);
  }

  private String get(String name) {
    return requireNonNull(given.get(name));
  }

  /**
   * Applies the corrections to one event. Returns the new value of each changed column as text, by
   * column name.
   *
   * @param format the format of the event's payload, as stated in the event's headers
   */
  Map<String, String> of(
      String id, PayloadFormat format, @Nullable String headers, @Nullable String original) {
    Map<String, String> columns = new LinkedHashMap<>(given);
    columns.keySet().removeAll(PARTS);
    if (has("headers")) {
      columns.put("headers", headers(format, headers));
    }
    boolean changesRecord = PARTS.stream().anyMatch(this::has);
    Envelope envelope = Envelopes.read(format, original);
    if (envelope != null && (changesRecord || payload != null)) {
      columns.put("payload", correct(id, envelope).toJson());
    } else if (changesRecord) {
      throw refused(
          id + " has no explicit topic",
          "its aggregate type gives its topic and its aggregate ID is its key: set aggregate_type or aggregate_id");
    } else if (payload != null) {
      columns.put("payload", stored(id, format, payload));
    }
    return columns;
  }

  private Envelope correct(String id, Envelope envelope) {
    Envelope.Original record = envelope.original();
    if (record != null) {
      record =
          new Envelope.Original(
              has("partition") ? partition(get("partition")) : record.partition(),
              timestamp == null ? record.timestamp() : timestamp,
              has("key") ? base64(get("key")) : record.key(),
              record.headers());
    } else if (has("partition") || has("key") || has("timestamp")) {
      throw refused(
          id + " is not a producer's record, and has no partition, key or timestamp of its own",
          "its aggregate ID is its key: set aggregate_id");
    }
    return new Envelope(
        given.getOrDefault("topic", envelope.topic()),
        envelope.format(),
        payload == null ? envelope.value() : stored(id, envelope.format(), payload),
        record);
  }

  private static @Nullable Integer partition(String number) {
    return number.isEmpty() ? null : Integer.valueOf(number);
  }

  private static @Nullable String base64(String key) {
    return key.isEmpty() ? null : Base64.getEncoder().encodeToString(key.getBytes(UTF_8));
  }

  private static String stored(String id, PayloadFormat format, byte[] value) {
    if (format == PayloadFormat.TOMBSTONE) {
      throw refused(id + " is a tombstone", "retry it without a payload");
    } else if (format == PayloadFormat.BYTES) {
      return PayloadFormat.encode(value);
    }
    String text = TextFile.text("--payload-file", value);
    if (parse(text).isMissingNode()) {
      throw refused("The corrected payload is not JSON", "give one JSON value");
    }
    return text;
  }

  /**
   * Returns the event's corrected headers. The headers that were given with {@code --set headers}
   * replace the original headers. If the payload is not JSON, however, three of the original
   * headers are kept:
   *
   * <ul>
   *   <li>The header that marks the payload's format is always kept.
   *   <li>The content type is kept unless the correction sets it.
   *   <li>{@link Envelope#SENT_AT} is kept unless the correction sets it. This header shows that
   *       the application gave its Kafka record no timestamp, and that the stored timestamp is only
   *       the time of the send.
   * </ul>
   */
  private String headers(PayloadFormat format, @Nullable String original) {
    if (!(parse(get("headers")) instanceof ObjectNode corrected)) {
      throw refused("The corrected headers are not a JSON object", "use {} for none");
    } else if (format == PayloadFormat.JSON) {
      return get("headers");
    }
    JsonNode type = parse(original).path(CONTENT_TYPE);
    if (!corrected.has(CONTENT_TYPE) && (type.isTextual() || format == PayloadFormat.BYTES)) {
      corrected.put(CONTENT_TYPE, type.isTextual() ? type.asText() : "application/octet-stream");
    }
    JsonNode sentAt = parse(original).get(Envelope.SENT_AT);
    if (sentAt != null) {
      corrected.putIfAbsent(Envelope.SENT_AT, sentAt);
    }
    return corrected.put(PayloadFormat.MARKER, format.marker()).toString();
  }

  /**
   * Parses JSON, and returns a missing node if the text is invalid. The parser's exception is
   * dropped, because its message would quote the text, and so could reveal an event's content.
   */
  private static JsonNode parse(@Nullable String text) {
    try {
      return JSON.readTree(text == null ? "" : text);
    } catch (JsonProcessingException invalid) {
      return MissingNode.getInstance();
    }
  }

  static CommandException refused(String problem, String hint) {
    return CommandException.refused(problem + ", so nothing was retried", hint);
  }
}
