package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.CdcConnection.Work;
import org.outboxconnect.connect.internal.cdc.store.SettleStore;

/**
 * Settles rows through a second connection, so that this work delays no event. Its commits are
 * asynchronous. If a crash undoes one, the slot has not been confirmed past its rows, because the
 * record of a confirmation flushes all earlier commits.
 */
record PostgresSettleStore(CdcConnection settling, CdcConnection main, String slot)
    implements SettleStore {

  private static final int TIDIED_ROWS = 2_000;

  static PostgresSettleStore open(CdcConnection main, CdcConfig config) throws SQLException {
    CdcConnection settling =
        CdcConnection.open(config, session -> session.with("synchronous_commit", "off"));
    return new PostgresSettleStore(settling, main, config.slot());
  }

  @Override
  public boolean settle(List<Acknowledged> rows) throws SQLException {
    Map<String, List<Acknowledged>> byOutbox =
        rows.stream().collect(Collectors.groupingBy(row -> row.key().outbox()));
    return inTransaction(
            () -> {
              for (String installation : main.activeInstallations()) {
                for (Map.Entry<String, List<Acknowledged>> own : byOutbox.entrySet()) {
                  settle(installation, own.getKey(), own.getValue());
                }
              }
              return true;
            })
        .isPresent();
  }

  /**
   * Runs statements with immediate constraints, unless a table is locked. The SQL functions can
   * then catch the error of a deferred trigger, which would otherwise fail the commit.
   */
  private Optional<Boolean> inTransaction(Work<Boolean> statements) throws SQLException {
    return settling.unlessLocked(() ->
        settling.inTurn(() -> {
          settling.run("BEGIN; SET CONSTRAINTS ALL IMMEDIATE");
          try {
            return statements.run();
          } finally {
            settling.run("COMMIT"); // After an error, this rolls back.
          }
        }));
  }

  private void settle(String installation, String outbox, List<Acknowledged> rows)
      throws SQLException {
    settling.run(
        "SELECT %s.outbox_cdc_settle(?::text, ?::text, ?::bigint[], ?::uuid[], ?::bigint[])"
            .formatted(installation),
        slot,
        outbox,
        rows.stream().mapToLong(row -> row.key().position()).toArray(),
        rows.stream().map(row -> row.key().id()).toArray(String[]::new),
        rows.stream().mapToLong(row -> row.transactionId() & 0xFFFF_FFFFL).toArray());
  }

  @Override
  public boolean tidy() throws SQLException {
    boolean hasMore = false;
    for (String installation : main.activeInstallations()) {
      String call = "SELECT %s.outbox_cdc_tidy(?::text, ?)".formatted(installation);
      hasMore |=
          inTransaction(() -> settling.one(call, row -> row.getBoolean(1), slot, TIDIED_ROWS))
              .orElse(false);
    }
    return hasMore;
  }
}
