package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;
import org.apache.kafka.connect.errors.RetriableException;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.change.RunOffset;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.RunStore;
import org.outboxconnect.postgresql.internal.replication.Standbys;

/**
 * Keeps the numbers of runs in every installation of the slot.
 *
 * @param reading the connection with the reader's lock, so that no former reader can record rows
 */
record PostgresRunStore(
    CdcConnection reading, CdcConnection checking, Supplier<Findings> findings, String slot)
    implements RunStore {

  private static final String NUMBER =
      "%s.outbox_cdc_number(?::text, ?::uuid, ?::bigint, ?::oid::regclass, ?::boolean, ?::bigint[], ?::uuid[])";

  @Override
  public void note(RunOffset.Numbered last) throws SQLException {
    for (String installation : findings.get().activeInstallations()) {
      reading.run(
          "SELECT " + NUMBER.formatted(installation),
          slot,
          last.run(),
          last.number(),
          0,
          false,
          new long[0],
          "{}");
    }
  }

  @Override
  public long record(RunOffset.Numbered last, List<Rows> rows) throws SQLException {
    for (Rows each : rows) {
      long oid = each.keys().get(0).outbox();
      Outbox outbox =
          findings.get().outboxes().stream()
              .filter(served -> served.oid() == oid)
              .findFirst()
              .orElseThrow(() -> new RetriableException("An outbox has left the slot"));
      recordDurably(outbox.installation(), last.run(), each);
    }
    if (rows.isEmpty() || rows.get(rows.size() - 1).lastNumber() < last.number()) {
      for (String installation : findings.get().activeInstallations()) {
        recordDurably(installation, last.run(), new Rows(last.number(), false, List.of()));
      }
    }
    return reading.inTurn(() -> Standbys.flushedLsn(reading.jdbc()));
  }

  private void recordDurably(String installation, UUID run, Rows rows) throws SQLException {
    List<RowKey> keys = rows.keys();
    reading.oneDurably(
        NUMBER.formatted(installation),
        row -> true,
        slot,
        run,
        rows.lastNumber(),
        keys.isEmpty() ? 0 : keys.get(0).outbox(),
        rows.areHeld(),
        CdcConnection.positionsOf(keys),
        keys.isEmpty() ? "{}" : reading.idsOf(keys));
  }

  @Override
  public boolean resume(RunOffset.Numbered committed) throws SQLException {
    boolean isKnown = false;
    for (String installation : findings.get().activeInstallations()) {
      String call =
          "SELECT %s.outbox_cdc_resume(?::text, ?::uuid, ?::bigint)".formatted(installation);
      isKnown |=
          reading.whileDecoding(() ->
              reading.inTransaction(
                  "local",
                  () ->
                      reading.one(
                          call,
                          row -> row.getBoolean(1),
                          slot,
                          committed.run(),
                          committed.number())));
    }
    return isKnown;
  }

  @Override
  public void forget(RunOffset.Numbered settled) throws SQLException {
    for (String installation : findings.get().activeInstallations()) {
      String call = "SELECT %s.outbox_cdc_forget(?::uuid, ?::bigint)".formatted(installation);
      var unused =
          checking.unlessLocked(
              () -> checking.one(call, row -> true, settled.run(), settled.number()));
    }
  }
}
