package org.outboxconnect.connect.internal.delivery.trial;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.CheckedStruct;

/**
 * Makes deep copies of records. An SMT should not change its input, but some SMTs do. Suppose that
 * one SMT changes a record, and that a later SMT then fails. Without a copy, the connector's task
 * would have only the changed event. The task would park the changed event instead of the original,
 * and would also pass the changed event to the SMTs in a retry. Each retry would then change the
 * event once more.
 */
final class RecordCopies {

  private RecordCopies() {}

  /**
   * Returns a copy of the record. The copy and the original share no object that an SMT can change.
   */
  static SourceRecord of(SourceRecord record) {
    ConnectHeaders headers = new ConnectHeaders();
    for (Header header : record.headers()) {
      headers.add(header.key(), copy(header.value()), header.schema());
    }
    return new SourceRecord(
        record.sourcePartition(),
        record.sourceOffset(),
        record.topic(),
        record.kafkaPartition(),
        record.keySchema(),
        copy(record.key()),
        record.valueSchema(),
        copy(record.value()),
        record.timestamp(),
        headers);
  }

  /**
   * Undoes the changes to a record, using a copy that was made before them. The record is restored
   * in place, because the {@code SendGate} and the relays recognize it by object identity.
   */
  static void restore(SourceRecord record, SourceRecord copy) {
    restoreContent(record.key(), copy.key());
    restoreContent(record.value(), copy.value());
    record.headers().clear();
    copy.headers().forEach(record.headers()::add);
  }

  /**
   * Restores a key or a value in place. Only structs and byte arrays need that, because all other
   * keys and values that the relays create are immutable.
   */
  private static void restoreContent(@Nullable Object changed, @Nullable Object before) {
    if (changed instanceof Struct struct && before instanceof Struct original) {
      copyFields(original, struct);
    } else if (changed instanceof byte[] bytes && before instanceof byte[] original) {
      System.arraycopy(original, 0, bytes, 0, original.length);
    }
  }

  private static @Nullable Object copy(@Nullable Object value) {
    if (value instanceof Struct struct) {
      Struct copy = new CheckedStruct(struct.schema());
      copyFields(struct, copy);
      return copy;
    } else if (value instanceof byte[] bytes) {
      return bytes.clone();
    } else if (value instanceof ByteBuffer buffer) {
      return ByteBuffer.allocate(buffer.remaining()).put(buffer.duplicate()).flip();
    } else if (value instanceof List<?> list) {
      List<@Nullable Object> copy = new ArrayList<>();
      list.forEach(element -> copy.add(copy(element)));
      return copy;
    } else if (value instanceof Map<?, ?> map) {
      Map<@Nullable Object, @Nullable Object> copy = new LinkedHashMap<>();
      map.forEach((key, element) -> copy.put(key, copy(element)));
      return copy;
    }
    return value;
  }

  private static void copyFields(Struct from, Struct to) {
    for (Field field : from.schema().fields()) {
      Object value = from.getWithoutDefault(field.name());
      if (value != null || field.schema().isOptional()) {
        to.put(field, copy(value));
      }
    }
  }
}
