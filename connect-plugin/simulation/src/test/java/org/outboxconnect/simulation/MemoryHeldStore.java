package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.LongStream;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;
import org.outboxconnect.simulation.TableLocks.Table;
import org.outboxconnect.simulation.Tables.HeldRow;
import org.outboxconnect.simulation.Tables.Refusal;

/** The held events of a {@link MemoryServer}. */
record MemoryHeldStore(MemoryStore store, String session) implements HeldStore {

  private NavigableMap<Long, HeldRow> rows() throws SQLException {
    return store.using(Table.HELD).tables().held;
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
  public List<Discard> discards(List<UUID> ids) throws SQLException {
    return store.connected().tables().discards.stream()
        .filter(discard -> ids.contains(discard.id()))
        .toList();
  }

  @Override
  public List<Long> retried(long firstSequence, long lastSequence) throws SQLException {
    return rows().entrySet().stream()
        .filter(row -> row.getKey() >= firstSequence && row.getKey() <= lastSequence)
        .filter(row -> row.getValue().refusal() == Refusal.RETRIED)
        .map(row -> row.getKey())
        .toList();
  }

  @Override
  public Optional<OperatorChanges> operatorChanges(long knownCount) throws SQLException {
    if (knownCount >= 0 && isLocked()) {
      return Optional.empty();
    }
    long count = store.using(Table.HELD).tables().operatorChanges;
    if (count == knownCount) {
      return Optional.empty();
    }
    return Optional.of(
        new OperatorChanges(
            count,
            topicsOf(row -> row.state() == HeldState.TOPIC_MISSING),
            topicsOf(row -> row.refusal() == Refusal.HOLDS_TOPIC)));
  }

  private boolean isLocked() throws SQLException {
    return !store.runUnlessLocked(() -> store.using(Table.HELD));
  }

  private List<String> topicsOf(Predicate<HeldRow> condition) throws SQLException {
    return rows().values().stream().filter(condition).map(HeldRow::topic).distinct().toList();
  }

  @Override
  public long append(List<NewRow> rows) throws SQLException {
    Tables before = store.using(Table.HELD).tables();
    if (!session.equals(before.heldSession)) {
      throw new SQLException("Another session has taken over the slot", "55006");
    }
    long endOfWal = store.server.endOfWal();
    store.server.update(after -> rows.forEach(row -> append(row, before, after, endOfWal)));
    return before.lastHeld + 1;
  }

  @Override
  public void sort(Baseline baseline) throws SQLException {
    if (!session.equals(store.using(Table.HELD).tables().heldSession)) {
      throw new SQLException("Another session has taken over the slot", "55006");
    }
    Map<Long, Long> rankOfPlace = new TreeMap<>();
    Map<Long, Long> highestRank = new HashMap<>();
    Set<Long> misplaced = new HashSet<>();
    rows()
        .forEach((place, row) -> {
          long soFar = highestRank.getOrDefault(row.aggregate(), Long.MIN_VALUE);
          long position =
              store.server.defect == Defect.SORTS_THE_HELD_EVENTS_BY_THEIR_FIRST_POSITIONS
                  ? row.rowPosition()
                  : store.server.tables().positionOf(row);
          long rank = position > baseline.position() ? Long.MAX_VALUE : position;
          rankOfPlace.put(place, rank);
          highestRank.put(row.aggregate(), Math.max(soFar, rank));
          if (rank < soFar && store.server.tables().unsorted.contains(row.aggregate())) {
            misplaced.add(row.aggregate());
          }
        });
    store.server.update(tables -> {
      tables.unsorted.clear();
      rankOfPlace.keySet().stream()
          .filter(place -> misplaced.contains(tables.held.get(place).aggregate()))
          .sorted(Comparator.comparingLong(rankOfPlace::get))
          .toList()
          .forEach(place -> tables.held.put(++tables.lastHeld, tables.held.remove(place)));
    });
  }

  @Override
  public long lastSequence() throws SQLException {
    return store.connected().tables().lastHeld;
  }

  /** One statement handles all rows, so each sees the table as it was before. */
  private static void append(NewRow row, Tables before, Tables after, long endOfWal) {
    long sequence = ++after.lastHeld;
    Optional<Long> known =
        before.held.keySet().stream()
            .filter(each -> isSameEvent(before.held.get(each), row))
            .findFirst();
    if (known.isEmpty() && isDiscarded(row, before)) {
      return;
    } else if (known.isEmpty()) {
      after.held.put(
          sequence,
          new HeldRow(
              row.id(),
              row.lsn(),
              row.rowPosition(),
              row.aggregate(),
              row.topic(),
              row.reason().state(),
              Refusal.NONE,
              Tables.Failure.NONE,
              row.columns()));
    } else if (!before.held.get(known.get()).isFromTable() && after.held.containsKey(known.get())) {
      after.held.put(sequence, after.held.remove(known.get()).repeatedAs(row));
    }
    if (after.held.containsKey(sequence)
        && after.held.values().stream().filter(held -> held.aggregate() == row.aggregate()).count()
            > 1) {
      after.unsorted.add(row.aggregate());
    }
    if (row.lsn() == 0 && after.held.containsKey(sequence)) {
      after.heldFromTable.put(
          row.id(), new Discard(endOfWal, UUID.fromString(row.id()), row.table()));
    }
  }

  private static boolean isDiscarded(NewRow row, Tables tables) {
    return tables.discards.stream()
        .filter(discard -> discard.id().toString().equals(row.id()))
        .anyMatch(discard -> row.lsn() != 0 && discard.covers(row.lsn(), row.table()));
  }

  private static boolean isSameEvent(HeldRow held, NewRow row) {
    return held.id().equals(row.id())
        && held.rowPosition().equals(row.rowPosition())
        && (row.lsn() == 0 || row.lsn() == held.lsn());
  }

  @Override
  public List<Row> page(long afterSequence) throws SQLException {
    NavigableMap<Long, HeldRow> rows = rows();
    long start =
        rows.tailMap(afterSequence, false).keySet().stream()
            .filter(sequence -> rows.get(sequence).state() != HeldState.PARKED)
            .findFirst()
            .orElse(Long.MAX_VALUE);
    List<Long> waiting =
        rows.headMap(start, false).values().stream().map(HeldRow::aggregate).toList();
    List<Row> page = new ArrayList<>();
    for (long sequence :
        rows.tailMap(start, true).keySet().stream().limit(store.pageRows).toList()) {
      HeldRow row = rows.get(sequence);
      boolean isFree = row.state() != HeldState.PARKED && !waiting.contains(row.aggregate());
      page.add(
          new Row(
              sequence,
              sequence == rows.lastKey(),
              row.aggregate(),
              row.topic(),
              row.state(),
              "public",
              "outbox",
              isFree ? row.columns() : null));
    }
    return page;
  }

  @Override
  public List<Failed> failed() throws SQLException {
    List<Failed> failed = new ArrayList<>();
    rows()
        .forEach((sequence, row) -> {
          if (row.refusal().isCurrent()) {
            failed.add(
                new Failed(
                    sequence, row.aggregate(), row.failure().reason(), row.failure().attempts()));
          }
        });
    return failed;
  }

  @Override
  public Optional<Row> parked(long sequence) throws SQLException {
    if (isLocked()) {
      return Optional.empty();
    }
    NavigableMap<Long, HeldRow> rows = rows();
    return Optional.ofNullable(rows.get(sequence))
        .filter(row -> row.state() == HeldState.PARKED)
        .filter(row ->
            rows.headMap(sequence).values().stream()
                .noneMatch(earlier -> earlier.aggregate() == row.aggregate()))
        .map(row ->
            new Row(
                sequence,
                false,
                row.aggregate(),
                row.topic(),
                row.state(),
                "public",
                "outbox",
                row.columns()));
  }

  @Override
  public void update(List<Update> updates) throws SQLException {
    if (!updates.isEmpty()) {
      store
          .connected()
          .update(tables ->
              updates.forEach(update ->
                  tables.held.computeIfPresent(
                      update.sequence(), (same, row) -> row.in(update.reason().state()))));
    }
  }

  @Override
  public void parkRefused(long sequence, String topic, String cause) throws SQLException {
    Refusal refusal =
        topicsOf(row -> row.refusal().isCurrent()).contains(topic)
            ? Refusal.HOLDS_TOPIC
            : Refusal.OF_EVENT;
    store.server.update(tables ->
        tables.held.computeIfPresent(
            sequence,
            (same, row) ->
                row.failedWith(cause, row.state() == HeldState.PARKED ? row.refusal() : refusal)));
  }

  @Override
  public void delete(List<Long> sequences) throws SQLException {
    if (!sequences.isEmpty()) {
      store
          .connected()
          .update(tables ->
              sequences.stream()
                  .map(tables.held::remove)
                  .filter(Objects::nonNull)
                  .forEach(row -> tables.settle(row.id(), row.rowPosition())));
    }
  }
}
