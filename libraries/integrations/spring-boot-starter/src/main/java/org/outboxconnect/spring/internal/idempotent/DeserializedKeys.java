package org.outboxconnect.spring.internal.idempotent;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.reflect.Modifier;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.MessageIds;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.contract.internal.HeaderNames;
import org.springframework.util.ReflectionUtils;

/** Derives inbox entries from records whose keys the application has already deserialized. */
final class DeserializedKeys {

  /** Matches the part of {@code Object.toString()} that differs between equal keys. */
  private static final Pattern IDENTITY_HASH = Pattern.compile("@[0-9a-f]{1,8}\\b");

  /** What a {@code StringDeserializer} makes of each byte that is not UTF-8. */
  private static final char UNDECODABLE = '\uFFFD';

  private DeserializedKeys() {}

  /** Returns the record's entry, from the bytes of its key if those can be restored. */
  static InboxEntry entryOf(UUID id, ConsumerRecord<?, ?> record) {
    Object key = record.key();
    if (key instanceof String text && text.indexOf(UNDECODABLE) >= 0) {
      // Many binary keys give this text, so let the value tell their records apart.
      Object value = record.value();
      String content = value == null ? "none" : contentOf(value);
      return InboxEntry.ofKeyText(id, text + " " + content, typeOf(record));
    }
    byte[] bytes = bytesOf(key);
    return key == null || (bytes != null && bytes.length == record.serializedKeySize())
        ? InboxEntry.of(id, bytes, typeOf(record))
        : InboxEntry.ofKeyText(id, contentOf(key), typeOf(record));
  }

  /** Returns the ID by which 0.10.0 marked the record that had the row of a reused ID. */
  static UUID ownerMarkOf(UUID id, ConsumerRecord<?, ?> record) {
    String owner = MessageIds.of("owner", textOf(record.key())).toString();
    return RecordIds.ofKeyAndType(id, owner.getBytes(UTF_8), typeOf(record));
  }

  /** Returns what Kafka's serializer for the key's class writes; null if there is none. */
  private static byte @Nullable [] bytesOf(@Nullable Object key) {
    return switch (key) {
      case byte[] bytes -> bytes;
      case String text -> text.getBytes(UTF_8);
      case UUID uuid -> uuid.toString().getBytes(UTF_8);
      case Long number -> ByteBuffer.allocate(Long.BYTES).putLong(number).array();
      case Integer number -> ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
      case null, default -> null;
    };
  }

  /** Like {@link #textOf}, but uses the fields of a key whose class has no {@code toString()}. */
  private static String contentOf(Object key) {
    String plain = key.getClass().getName() + "@" + Integer.toHexString(key.hashCode());
    if (key instanceof byte[] || !key.toString().equals(plain)) {
      return textOf(key);
    }
    Map<String, String> fields = new TreeMap<>();
    ReflectionUtils.doWithFields(
        key.getClass(),
        field -> fields.put(field.getName(), textOf(field.get(key))),
        field ->
            (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
                && field.trySetAccessible());
    return "fields " + fields;
  }

  /** Returns the same text for any two keys that were deserialized from the same bytes. */
  private static String textOf(@Nullable Object key) {
    return switch (key) {
      case null -> "none";
      case byte[] bytes -> "bytes " + HexFormat.of().formatHex(bytes);
      case ByteBuffer buffer -> "buffer " + buffer.hashCode();
      case CharSequence text -> "text " + text;
      default -> "object " + IDENTITY_HASH.matcher(key.toString()).replaceAll("");
    };
  }

  private static @Nullable String typeOf(ConsumerRecord<?, ?> record) {
    Header type = record.headers().lastHeader(HeaderNames.EVENT_TYPE);
    return type == null || type.value() == null ? null : new String(type.value(), UTF_8);
  }
}
