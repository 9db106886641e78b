package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.outboxconnect.connect.internal.cdc.store.HeldState;
import org.outboxconnect.connect.internal.cdc.store.HeldStore;

/** What {@code outboxctl parked} does to a {@link MemoryServer}. */
record MemoryCommands(MemoryServer server) {

  /** The events that an operator can retry or discard. */
  List<Tables.HeldRow> stoppedEvents() {
    return server.tables().held.values().stream()
        .filter(row -> row.state() != HeldState.QUEUED)
        .toList();
  }

  void retry(String id) {
    resolve(id, row -> row.in(HeldState.QUEUED), tables -> {});
  }

  void correctAndRetry(String id) {
    replace(
        id,
        row -> {
          List<String> texts = new ArrayList<>(row.columns().texts());
          texts.set(row.columns().names().indexOf("payload"), Event.Payload.VALID.json);
          return row.withColumns(
                  new HeldStore.Columns(row.columns().names(), row.columns().types(), texts))
              .in(HeldState.QUEUED);
        },
        tables -> {});
  }

  void discard(String id) {
    List<Tables.HeldRow> rows =
        stoppedEvents().stream().filter(row -> row.id().equals(id)).toList();
    replace(id, row -> null, tables -> rows.forEach(row -> tables.settle(id, row.rowPosition())));
  }

  /** Resolves an event whose original must not be published any more. */
  private void replace(String id, UnaryOperator<Tables.HeldRow> change, Consumer<Tables> ofRow) {
    List<HeldStore.Discard> discards =
        stoppedEvents().stream().filter(row -> row.id().equals(id)).map(this::discardOf).toList();
    server.update(tables -> tables.discards.addAll(discards));
    resolve(id, change, ofRow);
  }

  private void resolve(String id, UnaryOperator<Tables.HeldRow> change, Consumer<Tables> ofRow) {
    server.update(tables -> {
      tables.operatorChanges++;
      ofRow.accept(tables);
      tables.held.replaceAll((sequence, row) ->
          row.id().equals(id) && row.state() != HeldState.QUEUED ? change.apply(row) : row);
      tables.held.values().removeIf(Objects::isNull);
    });
  }

  private HeldStore.Discard discardOf(Tables.HeldRow row) {
    return row.isFromTable()
        ? server.tables().heldFromTable.get(row.id())
        : new HeldStore.Discard(row.lsn(), UUID.fromString(row.id()), null);
  }
}
