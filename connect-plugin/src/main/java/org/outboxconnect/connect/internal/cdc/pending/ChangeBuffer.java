package org.outboxconnect.connect.internal.cdc.pending;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.LongPredicate;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.RoutedColumns;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.connect.internal.delivery.gate.EventInspector;

/**
 * Keeps the slot's changes until a pass has seen their rows. A change only spares the reading of
 * its row's content, so any change may be dropped.
 */
final class ChangeBuffer {

  private static final int MAX_CACHED = 10_000;

  /** What a change takes in the heap, apart from its payload. */
  private static final int OVERHEAD = 2_000;

  private final Map<Long, Map<RowKey, SourceRecord>> byOutbox = new HashMap<>();
  private final IdentityHashMap<Schema, Boolean> isUsable = new IdentityHashMap<>();
  private final Set<String> needed;
  private final long maxBytes;
  private final MessageDigest sha256;
  private long bytes;

  ChangeBuffer(CdcConfig config) {
    this.needed = RoutedColumns.neededBy(config);
    this.maxBytes = config.batchBytes();
    try {
      this.sha256 = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("Every Java runtime has SHA-256", e);
    }
  }

  /** Returns the row that a change inserts, or null unless it has an ID and a position. */
  static @Nullable RowKey keyOf(long outbox, SourceRecord change) {
    Object row = ChangeInspector.field(change.value(), "after");
    return ChangeInspector.field(row, "id") instanceof String id
            && ChangeInspector.field(row, "position") instanceof Long position
        ? new RowKey(outbox, position, id)
        : null;
  }

  /**
   * Keeps a change, unless it lacks a column or room. Of two changes of one row, the first stays.
   */
  void add(RowKey key, SourceRecord change) {
    if (bytes < maxBytes && isUsable(change) && of(key.outbox()).putIfAbsent(key, change) == null) {
      bytes += sizeOf(change);
    }
  }

  /**
   * Debezium makes every column optional if it cannot find the table, which changes the schemas.
   */
  private boolean isUsable(SourceRecord change) {
    if (isUsable.size() > MAX_CACHED) {
      isUsable.clear();
    }
    return isUsable.computeIfAbsent(
        change.valueSchema().field("after").schema(),
        row ->
            needed.stream().allMatch(column -> row.field(column) != null)
                && !row.field("id").schema().isOptional());
  }

  boolean hasAny(long outbox) {
    return !of(outbox).isEmpty();
  }

  boolean has(PendingStore.Row row) {
    return of(row.key().outbox()).containsKey(insertedAs(row));
  }

  /** Whether the row's change is here and has its content, which an update can have replaced. */
  boolean hasContentOf(PendingStore.Row row) {
    SourceRecord change = of(row.key().outbox()).get(insertedAs(row));
    if (change == null || row.digest() == null) {
      return change != null;
    }
    Struct inserted = ((Struct) change.value()).getStruct("after");
    StringJoiner texts = new StringJoiner("\n");
    PendingStore.DIGESTED.forEach(
        column -> texts.add(String.valueOf(inserted.getWithoutDefault(column))));
    return HexFormat.of()
        .formatHex(sha256.digest(texts.toString().getBytes(StandardCharsets.UTF_8)))
        .equals(row.digest());
  }

  @Nullable SourceRecord remove(PendingStore.Row row) {
    SourceRecord change = of(row.key().outbox()).remove(insertedAs(row));
    bytes -= change == null ? 0 : sizeOf(change);
    return change;
  }

  /** Drops the changes of an outbox, except those whose positions pass a test. */
  void retain(long outbox, LongPredicate isWanted) {
    var changes = of(outbox).entrySet().iterator();
    while (changes.hasNext()) {
      var change = changes.next();
      if (!isWanted.test(change.getKey().position())) {
        bytes -= sizeOf(change.getValue());
        changes.remove();
      }
    }
  }

  private Map<RowKey, SourceRecord> of(long outbox) {
    return byOutbox.computeIfAbsent(outbox, first -> new LinkedHashMap<>());
  }

  private static RowKey insertedAs(PendingStore.Row row) {
    return new RowKey(row.key().outbox(), row.firstPosition(), row.key().id());
  }

  private static long sizeOf(SourceRecord change) {
    Object row = ChangeInspector.field(change.value(), "after");
    return OVERHEAD + EventInspector.sizeOf(ChangeInspector.field(row, "payload"));
  }
}
