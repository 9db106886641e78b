package org.outboxconnect.sql.internal.admin;

import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.sql.internal.Table;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.ParkedEvents.Content;
import org.outboxconnect.storeadmin.internal.PendingEvents;
import org.outboxconnect.storeadmin.internal.ReplayHeaders;
import org.outboxconnect.storeadmin.internal.StoreAdminException;

/**
 * Reads and changes the pending events of an outbox, which are its unpublished rows. Each row is
 * changed in its own transaction.
 */
record SqlPendingEvents(SqlAdmin admin, Table outbox) implements PendingEvents {

  private static final String PAGE =
      "SELECT position, id, (SELECT reason FROM %s p WHERE p.event_id = e.id AND p.state = 'parked'), aggregate_type, aggregate_id FROM %s e WHERE published_at IS NULL AND position > ? ORDER BY position %s";
  private static final int PAGE_ROWS = 10_000;
  private static final Content NONE = new Content(null, null);

  private record Row(long position, String id, @Nullable String reason, String type, String key) {}

  @Override
  public void forEach(boolean withContent, Consumer<Pending> action) {
    ParkedEvents contents = new SqlParkedEvents(admin, outbox);
    long after = Long.MIN_VALUE;
    List<Row> page;
    do {
      page = page(after);
      for (Row row : page) {
        Content content = withContent ? contents.content(row.id).orElse(NONE) : NONE;
        action.accept(Pending.polled(row.id, row.reason, row.type, row.key, content));
        after = row.position;
      }
    } while (page.size() == PAGE_ROWS);
  }

  private List<Row> page(long after) {
    return admin.call(sql ->
        sql.query(
            PAGE.formatted(outbox.with("parked"), outbox, sql.dialect().limit(PAGE_ROWS)),
            row ->
                new Row(
                    row.getLong(1),
                    row.getString(2),
                    row.getString(3),
                    row.getString(4),
                    row.getString(5)),
            after));
  }

  @Override
  public long discard(boolean withContent, Predicate<Pending> selected) {
    String set = "replay = ?, published_at = " + admin.call(sql -> sql.dialect().nowMicros());
    return sum(
        withContent,
        event -> selected.test(event) ? update(event, set, List.of(ReplayHeaders.DISCARDED)) : 0);
  }

  @Override
  public long correct(
      Predicate<Pending> selected, Function<Pending, Map<String, String>> correction) {
    return sum(true, event -> selected.test(event) ? replace(event, correction.apply(event)) : 0);
  }

  /**
   * Applies a change to each pending event, and returns the sum of the results. Changing a parked
   * event also ends its parking, so the relay can then send the events that wait behind it. Those
   * waiting events must not be sent before they have been changed too. The parked events are
   * therefore changed last.
   */
  private long sum(boolean withContent, ToLongFunction<Pending> change) {
    AtomicLong changed = new AtomicLong();
    for (boolean isParked : List.of(false, true)) {
      forEach(
          withContent,
          event -> changed.addAndGet(event.isParked() == isParked ? change.applyAsLong(event) : 0));
    }
    return changed.get();
  }

  private int replace(Pending event, Map<String, String> columns) {
    if (columns.containsKey("aggregate_type") || columns.containsKey("aggregate_id")) {
      throw new StoreAdminException(
          StoreAdminException.Kind.REFUSED,
          "In this kind of store, a waiting event with another aggregate could arrive out of order, so nothing was retried",
          "stop the relays, correct the rows with UPDATE, run parked retry --all, and start the relays");
    }
    List<String> names = ParkedEvents.COLUMNS.stream().filter(columns::containsKey).toList();
    return update(
        event, String.join(" = ?, ", names) + " = ?", names.stream().map(columns::get).toList());
  }

  /**
   * Updates an unpublished event, and then deletes the row in {@code <outbox>_parked} that keeps
   * the event parked. If that row were deleted first, the relay could send the event before the
   * update.
   */
  private int update(Pending event, String set, List<?> values) {
    return admin.call(sql -> {
      int changed =
          sql.update(
              "UPDATE %s SET %s WHERE id = ? AND published_at IS NULL".formatted(outbox, set),
              values,
              event.id());
      sql.update("DELETE FROM %s WHERE event_id = ?".formatted(outbox.with("parked")), event.id());
      return changed;
    });
  }
}
