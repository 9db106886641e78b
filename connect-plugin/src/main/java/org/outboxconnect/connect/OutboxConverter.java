package org.outboxconnect.connect;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.connect.components.Versioned;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaAndValue;
import org.apache.kafka.connect.errors.DataException;
import org.apache.kafka.connect.storage.Converter;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.delivery.worker.TopicCreator;
import org.outboxconnect.connect.internal.delivery.worker.WriterTrace;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.records.internal.header.Envelopes;
import org.outboxconnect.smt.internal.plugin.PluginVersion;

/**
 * The {@code value.converter} of the CDC connector and of the polling connector. It writes a binary
 * payload as its exact bytes, a tombstone as null, and every other value as {@code StringConverter}
 * does, in UTF-8. As {@code key.converter}, it also writes the binary keys of records that an
 * application has sent through {@code OutboxProducer}, the Kafka producer that writes to the
 * outbox.
 */
public final class OutboxConverter implements Converter, Versioned {

  private boolean isKey;

  /** Called by Connect. */
  public OutboxConverter() {}

  @Override
  public void configure(Map<String, ?> settings, boolean isKey) {
    this.isKey = isKey;
  }

  /**
   * Converts a key or a value, and lets a relay's task create the topic if it is missing. For a
   * value, this method also does the following:
   *
   * <ul>
   *   <li>If an internal header marks the value as a binary payload or a tombstone, it decodes the
   *       value and removes that header.
   *   <li>It restores the headers that the application originally gave the record, if they arrive
   *       packed into an internal header. That internal header is removed.
   *   <li>It activates the event's trace context on this thread, so that the producer's send
   *       continues the writer's trace.
   * </ul>
   */
  @Override
  public byte @Nullable [] fromConnectData(
      String topic, Headers headers, @Nullable Schema schema, @Nullable Object value) {
    TopicCreator.create(topic);
    if (isKey) {
      return value instanceof byte[] bytes ? bytes : fromConnectData(topic, schema, value);
    }
    byte[] bytes = convertValue(topic, headers, schema, value);
    // Activate the writer's trace context on this thread. This is done here because the value
    // converter is the last plugin that Connect calls before the producer sends the record.
    WriterTrace.enter(headers);
    return bytes;
  }

  private byte @Nullable [] convertValue(
      String topic, Headers headers, @Nullable Schema schema, @Nullable Object value) {
    Header marker = headers.lastHeader(PayloadFormat.MARKER);
    if (marker == null) {
      restoreOriginal(headers);
      return fromConnectData(topic, schema, value);
    }
    PayloadFormat format = PayloadFormat.named(new String(marker.value(), StandardCharsets.UTF_8));
    if (format == PayloadFormat.JSON || !(value instanceof String stored)) {
      throw altered(topic);
    }
    try {
      byte[] bytes = format.decode(stored);
      headers.remove(PayloadFormat.MARKER);
      restoreOriginal(headers);
      return bytes;
    } catch (IllegalArgumentException e) {
      throw altered(topic); // The cause is omitted, because its message quotes the payload.
    }
  }

  /**
   * Restores the headers that the application originally gave the record. They arrive packed into
   * one internal header, which this method removes. The restored headers are put before the headers
   * that were added to the record later.
   */
  private static void restoreOriginal(Headers headers) {
    Header note = headers.lastHeader(Envelope.HEADERS_NOTE);
    if (note != null) {
      Header[] added = headers.remove(Envelope.HEADERS_NOTE).toArray();
      Arrays.stream(added).forEach(header -> headers.remove(header.key()));
      Envelopes.forEachHeader(new String(note.value(), StandardCharsets.UTF_8), headers::add);
      Arrays.stream(added).forEach(headers::add);
    }
  }

  private static DataException altered(String topic) {
    return new DataException(
        "Cannot decode a binary payload or tombstone for topic [%s]. [Hint: use StringConverter as header.converter, and no SMT or EventRouter option that changes the value; an explicit topic needs the SMT OutboxRecord]"
            .formatted(topic));
  }

  @Override
  public byte @Nullable [] fromConnectData(
      String topic, @Nullable Schema schema, @Nullable Object value) {
    return value == null ? null : value.toString().getBytes(StandardCharsets.UTF_8);
  }

  /** Returns the bytes unchanged. Connect calls this for a sink connector. */
  @Override
  public SchemaAndValue toConnectData(String topic, byte @Nullable [] value) {
    return new SchemaAndValue(Schema.OPTIONAL_BYTES_SCHEMA, value);
  }

  @Override
  public ConfigDef config() {
    return new ConfigDef();
  }

  @Override
  public String version() {
    return PluginVersion.current();
  }
}
