package org.outboxconnect.connect.internal.cdc.pending;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Proxy;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.change.OutboxName;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;

/**
 * Writers take steps between any two queries of the scan, far more often than in the simulation.
 */
class PendingScanTest {

  private static final OutboxName OUTBOX = new OutboxName("public", "public", "outbox");

  @Test
  void should_return_each_row_after_those_that_had_committed_before_its_insert() throws Exception {
    for (int seed = 0; seed < 300; seed++) {
      new Table(seed).scan();
    }
  }

  @Test
  void should_be_complete_without_a_query_once_a_gap_is_filled() throws Exception {
    Table table = new Table(0);
    table.isBusy = false;
    table.open.add(new Writer(1));
    table.lastPosition = 1;
    PendingScan scan = new PendingScan(table.store(), OUTBOX, 0);
    table.readPage(scan);

    scan.pass(new long[] {2, 4});
    assertThat(scan.completeUntil()).as("beside the writer of row 1").isZero();
    scan.pass(new long[] {1});
    assertThat(scan.completeUntil()).isEqualTo(2);
    scan.pass(new long[] {3});
    assertThat(scan.completeUntil()).isEqualTo(4);
  }

  private static final class Writer {
    final int number;
    final List<Long> rows = new ArrayList<>();
    boolean hasId;
    boolean isCommitted;

    Writer(int number) {
      this.number = number;
    }
  }

  private static final class Table {
    private final int seed;
    private final Random random;
    private final List<Writer> open = new ArrayList<>();
    private final TreeSet<Long> visible = new TreeSet<>();
    private final Map<Long, Set<Long>> predecessors = new HashMap<>();
    private final Set<Long> returned = new HashSet<>();
    private long lastPosition;
    private int writers;
    private boolean isBusy = true;

    Table(int seed) {
      this.seed = seed;
      this.random = new Random(seed);
    }

    void scan() throws SQLException {
      PendingScan scan = new PendingScan(store(), OUTBOX, 0);
      for (int call = 0; call < 40; call++) {
        readPage(scan);
      }
      isBusy = false;
      open.forEach(writer -> visible.addAll(writer.rows));
      open.clear();
      do {
        readPage(scan);
      } while (!scan.isComplete(lastPosition));
      assertThat(returned).as("seed %d", seed).isEqualTo(visible);
    }

    private void readPage(PendingScan scan) throws SQLException {
      for (PendingStore.Row row :
          scan.next(
              Long.MAX_VALUE,
              until -> new long[0],
              (after, until, skipped) -> store().page(OUTBOX, after, until, skipped))) {
        long position = row.key().position();
        assertThat(returned.containsAll(predecessors.get(position)))
            .as("seed %d: row %d is in order", seed, position)
            .isTrue();
        returned.add(position);
      }
    }

    /** A writer locks the table, inserts rows, becomes visible, and then releases its lock. */
    private void step() {
      if (open.isEmpty() || (open.size() < 4 && random.nextInt(3) == 0)) {
        open.add(new Writer(++writers));
        return;
      }
      Writer writer = open.get(random.nextInt(open.size()));
      if (writer.isCommitted) {
        open.remove(writer);
      } else if (writer.rows.isEmpty() || random.nextInt(4) == 0) {
        writer.rows.add(++lastPosition);
        predecessors.put(lastPosition, Set.copyOf(visible));
      } else if (!writer.hasId) {
        writer.hasId = true;
      } else if (writer.number % 5 != 1 || random.nextInt(20) == 0) {
        writer.isCommitted = true;
        visible.addAll(writer.rows);
      }
    }

    private PendingStore store() {
      return (PendingStore)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {PendingStore.class},
              (proxy, method, arguments) -> {
                while (isBusy && random.nextInt(4) != 0) {
                  step();
                }
                return switch (method.getName()) {
                  case "writers" -> listWriters();
                  case "snapshot" -> snapshot();
                  case "heldUntil" -> Long.MIN_VALUE;
                  case "page" -> page((Long) arguments[1], (Long) arguments[2]);
                  default -> throw new UnsupportedOperationException(method.getName());
                };
              });
    }

    private PendingStore.Writers listWriters() {
      return new PendingStore.Writers(
          lastPosition,
          open.stream()
              .map(each ->
                  new PendingStore.Writer("w" + each.number, each.hasId ? each.number : 0, false))
              .toList(),
          false);
    }

    private PendingStore.Snapshot snapshot() {
      return new PendingStore.Snapshot(
          writers + 1,
          open.stream()
              .filter(each -> !each.isCommitted)
              .map(each -> each.number)
              .collect(Collectors.toSet()));
    }

    private PendingStore.Page<PendingStore.Row> page(long after, long until) {
      int limit = 1 + random.nextInt(8);
      List<Long> examined = visible.tailSet(after, false).stream().limit(limit).toList();
      return new PendingStore.Page<>(
          examined.stream()
              .filter(position -> !returned.contains(position))
              .map(position ->
                  new PendingStore.Row(new RowKey("public.outbox", position, ""), position, ""))
              .toList(),
          examined.size() < limit ? until : examined.get(limit - 1));
    }
  }
}
