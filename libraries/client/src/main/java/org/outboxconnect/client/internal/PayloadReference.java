package org.outboxconnect.client.internal;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A reference to a payload in a payload store, such as S3. The reference is published as JSON in
 * place of the payload. The JSON is an array that contains a string and an object, so that a
 * consumer cannot mistake it for the event: even a lenient JSON mapper cannot bind such an array to
 * an event's class.
 *
 * @param size the size of the stored payload in bytes
 * @param sha256 the SHA-256 digest of the stored payload, in lower-case hexadecimal
 * @param contentType the event's original header {@code content-type}, if it had that header
 */
public record PayloadReference(
    String location, long size, String sha256, @Nullable String contentType) {

  /** The value of the header {@code content-type} on a record that carries a reference. */
  public static final String CONTENT_TYPE = "application/vnd.outbox-connect.reference+json";

  /** The default maximum size of a stored payload. Writers and consumers share this default. */
  public static final int DEFAULT_MAX_BYTES = 64 << 20;

  private static final String TAG = "outbox.payload.reference";
  private static final String START = "[\"" + TAG + "\",";
  private static final JsonFactory JSON = new JsonFactory();

  /**
   * Whether a record is a reference. The header {@code content-type} decides. If that header is
   * missing, because the relay has dropped it, the start of the value decides.
   */
  public static boolean isReference(@Nullable String contentType, String value) {
    return contentType == null ? value.startsWith(START) : contentType.equals(CONTENT_TYPE);
  }

  /** Parses a reference, ignoring unknown members. Empty if the text is not a valid reference. */
  public static Optional<PayloadReference> parse(String json) {
    Map<String, String> members = members(json);
    String location = members.get("location");
    String size = members.getOrDefault("size", "");
    String sha256 = members.getOrDefault("sha256", "");
    return location != null && size.matches("\\d{1,18}") && sha256.matches("[0-9a-f]{64}")
        ? Optional.of(
            new PayloadReference(
                location, Long.parseLong(size), sha256, members.get("contentType")))
        : Optional.empty();
  }

  private static Map<String, String> members(String json) {
    Map<String, String> members = new HashMap<>();
    try (JsonParser parser = JSON.createParser(json)) {
      if (parser.nextToken() == JsonToken.START_ARRAY
          && TAG.equals(parser.nextTextValue())
          && parser.nextToken() == JsonToken.START_OBJECT) {
        for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
          parser.nextToken();
          members.put(name, parser.getValueAsString());
          parser.skipChildren();
        }
      }
    } catch (IOException notJson) {
      members.clear();
    }
    members.values().removeIf(value -> value == null);
    return members;
  }

  /** Returns the reference as JSON, which becomes the event's payload. */
  public String toJson() {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(text)) {
      json.writeStartArray();
      json.writeString(TAG);
      json.writeStartObject();
      json.writeStringField("location", location);
      json.writeNumberField("size", size);
      json.writeStringField("sha256", sha256);
      if (contentType != null) {
        json.writeStringField("contentType", contentType);
      }
      json.writeEndObject();
      json.writeEndArray();
    } catch (IOException e) {
      throw new UncheckedIOException("writing to memory", e);
    }
    return text.toString();
  }
}
