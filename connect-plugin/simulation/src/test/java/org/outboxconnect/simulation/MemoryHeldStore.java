package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.simulation.TableLocks.Table;
import org.outboxconnect.simulation.Tables.HeldRow;
import org.outboxconnect.simulation.Tables.Refusal;

/** The held events of a {@link MemoryServer}. */
record MemoryHeldStore(MemoryStore store) implements HeldStore {
  private NavigableMap<RowKey, HeldRow> rows() throws SQLException {
    return store.using(Table.HELD).tables().held;
  }

  private void change(String step, List<RowKey> keys, Consumer<Tables> change) throws SQLException {
    if (!keys.isEmpty()) {
      store.using(Table.REGISTRY, Table.HELD).update(change);
      store.schedule.note(step + " " + Wire.namesOf(keys));
    }
  }

  @Override
  public List<Long> aggregatesAfter(Long after) throws SQLException {
    return rows().values().stream()
        .map(HeldRow::aggregate)
        .filter(aggregate -> after == null || aggregate > after)
        .distinct()
        .sorted()
        .limit(store.pageRows)
        .toList();
  }

  @Override
  public List<Long> heldAmong(long[] aggregates) throws SQLException {
    List<Long> held = rows().values().stream().map(HeldRow::aggregate).toList();
    return LongStream.of(aggregates).boxed().filter(held::contains).toList();
  }

  @Override
  public Optional<OperatorChanges> operatorChanges(long knownCount) throws SQLException {
    if (knownCount >= 0 && !store.runUnlessLocked(this::rows)) {
      return Optional.empty();
    }
    long count = store.using(Table.HELD).tables().operatorChanges;
    if (count == knownCount) {
      return Optional.empty();
    }
    return Optional.of(
        new OperatorChanges(
            count,
            topicsOf(row -> row.reason().state() == HeldState.TOPIC_MISSING),
            topicsOf(row -> row.refusal() == Refusal.HOLDS_TOPIC)));
  }

  private List<String> topicsOf(Predicate<HeldRow> condition) throws SQLException {
    return rows().values().stream().filter(condition).map(HeldRow::topic).distinct().toList();
  }

  @Override
  public void add(List<NewRow> rows) throws SQLException {
    change(
        "hold",
        rows.stream().map(NewRow::key).toList(),
        tables -> rows.forEach(row -> tables.held.putIfAbsent(row.key(), listed(row))));
  }

  private static HeldRow listed(NewRow row) {
    int attempts = row.reason().state() == HeldState.PARKED ? 1 : 0;
    return new HeldRow(row.aggregate(), row.topic(), row.reason(), attempts, Refusal.NONE);
  }

  @Override
  public List<Entry> page(RowKey after) throws SQLException {
    NavigableMap<RowKey, HeldRow> rows = rows();
    RowKey start =
        rows.tailMap(after, false).keySet().stream()
            .filter(key -> key.outbox() != after.outbox() || key.position() > after.position())
            .filter(key -> !rows.get(key).isParked())
            .findFirst()
            .orElse(null);
    List<Entry> page = new ArrayList<>();
    for (RowKey key : start == null ? Set.<RowKey>of() : rows.tailMap(start, true).keySet()) {
      HeldRow row = rows.get(key);
      if (key.outbox() == start.outbox() && page.size() < store.pageRows + 1) {
        boolean isFree = !row.isParked() && !hasAny(rows.headMap(start), row.aggregate());
        boolean isRefused = row.refusal() != Refusal.NONE;
        page.add(
            new Entry(key, row.aggregate(), row.topic(), row.reason().state(), isFree, isRefused));
      }
    }
    return page;
  }

  private static boolean hasAny(Map<RowKey, HeldRow> rows, long aggregate) {
    return rows.values().stream().anyMatch(row -> row.aggregate() == aggregate);
  }

  @Override
  public List<Failed> failed() throws SQLException {
    NavigableMap<RowKey, HeldRow> rows = rows();
    List<Failed> failed = new ArrayList<>();
    rows.forEach((key, row) -> {
      if (row.hasFailed()) {
        boolean isFirst = !hasAny(rows.headMap(key), row.aggregate());
        failed.add(new Failed(key, row.aggregate(), row.reason().rule(), row.attempts(), isFirst));
      }
    });
    return failed;
  }

  @Override
  public void update(List<Update> updates) throws SQLException {
    change(
        "keep",
        updates.stream().map(Update::key).toList(),
        tables ->
            updates.forEach(update ->
                tables.held.computeIfPresent(update.key(), (key, row) -> updated(row, update))));
  }

  private static HeldRow updated(HeldRow row, Update update) {
    boolean parks = update.reason().state() == HeldState.PARKED;
    Refusal refusal = parks || row.refusal() == Refusal.NONE ? Refusal.NONE : Refusal.OF_EVENT;
    int attempts = row.attempts() + (parks ? 1 : 0);
    return new HeldRow(row.aggregate(), update.topic(), update.reason(), attempts, refusal);
  }

  @Override
  public void parkRefused(RowKey key, String topic, String cause) throws SQLException {
    HeldRow row = rows().get(key);
    if (row != null) {
      boolean holdsTopic =
          row.isParked()
              ? row.refusal() == Refusal.HOLDS_TOPIC
              : topicsOf(HeldRow::hasFailed).contains(topic);
      HeldRow parked =
          new HeldRow(
              row.aggregate(),
              topic,
              new HoldReason(HeldState.PARKED, cause),
              row.attempts() + 1,
              holdsTopic ? Refusal.HOLDS_TOPIC : Refusal.OF_EVENT);
      change("park", List.of(key), tables -> tables.held.put(key, parked));
    }
  }

  @Override
  public void delete(List<RowKey> keys) throws SQLException {
    change("unlist", keys, tables -> keys.forEach(key -> store.server.settleListed(key, tables)));
  }
}
