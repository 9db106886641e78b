package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.change.RowKey;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.connect.internal.cdc.store.SettleStore;

/**
 * Settles rows through the second connection, so that this work delays no event. Its commits are
 * asynchronous. If a crash undoes one, its events repeat, unless their numbers were recorded.
 */
record PostgresSettleStore(CdcConnection database, Supplier<Findings> findings, String slot)
    implements SettleStore {

  private static final int TIDIED_ROWS = 2_000;

  @Override
  public boolean settle(List<RowKey> rows) throws SQLException {
    Map<Long, List<RowKey>> byOutbox =
        rows.stream()
            .sorted(Comparator.comparingLong(RowKey::position))
            .collect(Collectors.groupingBy(RowKey::outbox));
    return inTransaction(
            () -> {
              for (Outbox outbox : findings.get().outboxes()) {
                List<RowKey> own = byOutbox.get(outbox.oid());
                if (own != null) {
                  database.run(
                      "SELECT %s.outbox_cdc_settle_rows(?::text, ?::oid::regclass, ?::bigint[], ?::uuid[])"
                          .formatted(outbox.installation()),
                      slot,
                      outbox.oid(),
                      CdcConnection.positionsOf(own),
                      database.idsOf(own));
                }
              }
              return true;
            })
        .isPresent();
  }

  private Optional<Boolean> inTransaction(CdcConnection.Work<Boolean> statements)
      throws SQLException {
    return database.unlessLocked(() -> database.inTransaction("off", statements));
  }

  @Override
  public boolean tidy() throws SQLException {
    boolean hasMore = false;
    for (String installation : findings.get().activeInstallations()) {
      String call = "SELECT %s.outbox_cdc_tidy(?::text, ?)".formatted(installation);
      hasMore |=
          inTransaction(() -> database.one(call, row -> row.getBoolean(1), slot, TIDIED_ROWS))
              .orElse(false);
    }
    return hasMore;
  }
}
