package org.outboxconnect.client.consumer.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.MessageIds;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.contract.internal.Utf8;

/** Decodes records. The texts of its faults are stored in dead letters, so they must not change. */
public final class RecordReader {

  private static final int UUID_LENGTH = 36;

  private final Map<String, String> idSources;
  private final Inbox inbox;

  /** Takes the source of IDs that are not UUIDs, by topic, and the inbox that replays address. */
  public RecordReader(Map<String, String> idSources, Inbox inbox) {
    this.idSources = Map.copyOf(idSources);
    this.inbox = inbox;
  }

  /** Never throws; an invalid record is {@link Received.Unreadable}. */
  public Received read(ConsumerRecord<byte[], byte[]> raw) {
    RecordPosition position = new RecordPosition(raw.topic(), raw.partition(), raw.offset());
    String key = null;
    try {
      key = key(raw.key());
      InboxMessage message =
          InboxMessage.ofBytes(id(raw), position, key, raw.value(), texts(raw.headers()));
      return new Received.WithMessage(raw, message, inbox.idFor(message.id(), message.headers()));
    } catch (Fault fault) {
      return new Received.Unreadable(raw, position, key, String.valueOf(fault.getMessage()));
    }
  }

  private UUID id(ConsumerRecord<byte[], byte[]> record) throws Fault {
    Header eventId = record.headers().lastHeader("eventId");
    Header header = record.headers().lastHeader("id");
    if (header == null) {
      header = eventId; // the same, for frameworks that have their own "id"
    }
    if (header == null || header.value() == null) {
      throw new Fault("header id is missing");
    }
    UUID id = uuid(header);
    String source = idSources.get(record.topic());
    // Before eventId, so that an event has one UUID whichever relay sent it.
    if (id == null && source != null && header.value().length > 0) {
      id = MessageIds.of(source, new String(header.value(), UTF_8));
    }
    if (id == null) {
      id = uuid(eventId);
    }
    if (id == null) {
      throw new Fault("header id is not a UUID");
    }
    return id;
  }

  private static @Nullable UUID uuid(@Nullable Header header) {
    // UUID.fromString also accepts shorter texts.
    if (header == null || header.value() == null || header.value().length != UUID_LENGTH) {
      return null;
    }
    try {
      return UUID.fromString(new String(header.value(), UTF_8));
    } catch (IllegalArgumentException e) {
      return null;
    }
  }

  private static @Nullable String key(byte @Nullable [] bytes) throws Fault {
    if (bytes == null) {
      return null;
    }
    String key = Utf8.decode(bytes);
    if (key == null) {
      throw new Fault("the key is not valid UTF-8");
    }
    if (key.indexOf('\0') >= 0) {
      throw new Fault("the key contains NUL, which PostgreSQL cannot store");
    }
    return key;
  }

  private static Map<String, String> texts(Headers headers) {
    Map<String, String> texts = new HashMap<>();
    for (Header header : headers) {
      byte[] value = header.value();
      if (value != null) {
        texts.put(header.key(), new String(value, UTF_8));
      }
    }
    return texts;
  }

  /** Without a cause, which would quote the record. */
  private static final class Fault extends Exception {
    private static final long serialVersionUID = 1L;

    Fault(String problem) {
      super(problem, null, false, false);
    }
  }
}
