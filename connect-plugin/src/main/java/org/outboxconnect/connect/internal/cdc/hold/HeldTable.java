package org.outboxconnect.connect.internal.cdc.hold;

import java.sql.SQLException;
import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;

/**
 * Gives access to the held events of one installation, through the current database connection. A
 * <i>held</i> event waits in the table {@code outbox_held}, because it cannot be sent yet. An
 * <i>installation</i> is a database schema in which the outbox migrations have run. Only the task's
 * thread may use this class.
 *
 * <p>A new event must wait if its aggregate already has held events, so the task has to check the
 * aggregate of every new event. To avoid a query for most events, this class keeps a Bloom filter
 * of the aggregates that have held events. It fills the filter page by page, and only between small
 * batches, because a million aggregates would delay a start or a backlog by seconds.
 */
final class HeldTable {

  /**
   * The size of the Bloom filter, which is 1 MiB however many events are held. With 100,000
   * aggregates, 1 lookup in 200,000 is a false positive.
   */
  private static final int FILTER_BITS = 1 << 23;

  private static final int BITS_PER_AGGREGATE = 4;

  final HeldStore store;
  private final BitSet filter = new BitSet(0);
  private HeldStore.OperatorChanges changes =
      new HeldStore.OperatorChanges(-1, List.of(), List.of());

  /** The filter says nothing about the aggregates whose hashes exceed this one. */
  private long loadedUntil;

  HeldTable(HeldStore store) throws SQLException {
    this.store = store;
    loadAggregates();
  }

  /**
   * Begins to rebuild the filter from the table, so that the filter forgets the aggregates that
   * have no held events any more.
   */
  void loadAggregates() throws SQLException {
    List<Long> first = store.aggregatesAfter(null);
    filter.clear();
    load(first);
  }

  /** Adds a further page to the filter, unless it is complete. */
  void continueLoading() throws SQLException {
    if (loadedUntil < Long.MAX_VALUE) {
      load(store.aggregatesAfter(loadedUntil));
    }
  }

  private void load(List<Long> page) {
    page.forEach(this::remember);
    loadedUntil = page.isEmpty() ? Long.MAX_VALUE : page.get(page.size() - 1);
  }

  private void remember(long aggregate) {
    for (int nth = 0; nth < BITS_PER_AGGREGATE; nth++) {
      filter.set(bit(aggregate, nth));
    }
  }

  private boolean mayHaveRows(long aggregate) {
    for (int nth = 0; nth < BITS_PER_AGGREGATE; nth++) {
      if (!filter.get(bit(aggregate, nth))) {
        return false;
      }
    }
    return true;
  }

  private static int bit(long aggregate, int nth) {
    return (int) ((aggregate + nth * (aggregate >>> 32)) & (FILTER_BITS - 1));
  }

  /**
   * Whether the table is known to have no rows. A result of false does not prove that it has rows,
   * because the filter remembers aggregates until it is rebuilt.
   */
  boolean isEmpty() {
    return filter.isEmpty();
  }

  /** Returns those of the given aggregates that have held events. */
  List<Long> heldAmong(LongStream aggregates) throws SQLException {
    long[] candidates =
        aggregates.filter(each -> each > loadedUntil || mayHaveRows(each)).distinct().toArray();
    return candidates.length == 0 ? List.of() : store.heldAmong(candidates);
  }

  /** Whether an operator has retried or discarded an event since the previous call. */
  boolean hasChanged() throws SQLException {
    Optional<HeldStore.OperatorChanges> found = store.operatorChanges(changes.count());
    changes = found.orElse(changes);
    return found.isPresent();
  }

  /** Makes the next call of {@link #hasChanged} return true, as if an operator had acted. */
  void forgetChanges() {
    changes = new HeldStore.OperatorChanges(-1, changes.missingTopics(), changes.parkedTopics());
  }

  /**
   * Returns what {@link #hasChanged} last read: a counter of the operators' retries and discards,
   * and the topics whose events have to wait.
   */
  HeldStore.OperatorChanges changes() {
    return changes;
  }

  void add(List<HeldStore.NewRow> rows) throws SQLException {
    rows.forEach(row -> remember(row.aggregate()));
    store.add(rows);
  }
}
