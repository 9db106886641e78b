package org.outboxconnect.records.internal.header;

import static java.util.Objects.requireNonNullElse;

import java.util.Base64;
import java.util.Map;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.contract.internal.Topics;

/**
 * Parses an {@link Envelope}. An envelope is the JSON object that the column {@code payload} holds
 * if an event names its own topic. The envelope contains that topic and the record's value, and can
 * also have the record's partition, timestamp, key and headers.
 */
public final class Envelopes {
  private static final String NULL = "null";

  private Envelopes() {}

  /**
   * Parses the text of the column {@code payload}, without decoding the record's value inside it.
   * Returns null unless the column holds a well-formed envelope.
   *
   * <p>An outbox row states the format of its payload in the column {@code headers}. Pass that
   * format as {@code marked}. Only a row that states {@link PayloadFormat#BYTES} can hold an
   * envelope.
   */
  public static @Nullable Envelope read(PayloadFormat marked, @Nullable String column) {
    try {
      return column != null && Envelope.isIn(marked, column)
          ? parse(JsonReader.slices(column, JsonReader.MAX_DEPTH))
          : null;
    } catch (JsonSyntaxException | IllegalArgumentException malformed) {
      return null;
    }
  }

  private static @Nullable Envelope parse(Map<String, String> members) throws JsonSyntaxException {
    String topic = text(members.remove("topic"));
    Envelope.Original original = members.containsKey("headers") ? original(members) : null;
    String value = members.get("value");
    String json = members.get("json");
    if (topic == null || !Topics.isLegal(topic) || members.size() != 1) {
      // The envelope is malformed if it has no legal topic, or has the wrong members. The code
      // above has removed the topic and the original record's fields from the map, so only "value"
      // or "json" may remain. An unknown member must not be ignored, because it may come from a
      // later release.
      return null;
    } else if (value != null) {
      PayloadFormat format = value.equals(NULL) ? PayloadFormat.TOMBSTONE : PayloadFormat.BYTES;
      return new Envelope(topic, format, value, original);
    }
    return json == null ? null : new Envelope(topic, PayloadFormat.JSON, json, original);
  }

  private static Envelope.Original original(Map<String, String> members)
      throws JsonSyntaxException {
    String partition = requireNonNullElse(members.remove("partition"), NULL);
    Envelope.Original original =
        new Envelope.Original(
            partition.equals(NULL) ? null : Integer.valueOf(partition),
            Long.parseLong(requireNonNullElse(members.remove("timestamp"), "")),
            text(members.remove("key")),
            requireNonNullElse(members.remove("headers"), ""));
    if (original.timestamp() < 0 || partition.startsWith("-")) {
      throw new IllegalArgumentException();
    }
    var unused = original.keyBytes();
    forEachHeader(original.headers(), (name, value) -> {});
    return original;
  }

  /**
   * Parses the JSON array in {@link Envelope.Original#headers}, and calls the action with each
   * header's name and value, in order.
   *
   * @throws IllegalArgumentException if the array or a header in it is malformed
   */
  public static void forEachHeader(String list, BiConsumer<String, byte @Nullable []> action) {
    try {
      JsonReader.pairs(
          list,
          (name, value) -> {
            if (HeaderNames.isHalved(name)) {
              throw new IllegalArgumentException("A header is malformed");
            }
            action.accept(name, value == null ? null : Base64.getDecoder().decode(value));
          });
    } catch (JsonSyntaxException e) {
      throw new IllegalArgumentException("The headers are malformed", e);
    }
  }

  private static @Nullable String text(@Nullable String json) throws JsonSyntaxException {
    return json == null || json.equals(NULL) ? null : JsonReader.unquote(json);
  }
}
