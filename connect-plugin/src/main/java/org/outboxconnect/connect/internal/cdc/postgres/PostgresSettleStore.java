package org.outboxconnect.connect.internal.cdc.postgres;

import java.nio.ByteBuffer;
import java.sql.Array;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.CdcConnection.Work;
import org.outboxconnect.connect.internal.cdc.store.SettleStore;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.Oid;
import org.postgresql.jdbc.PgArray;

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
        rows.stream()
            .sorted(Comparator.comparingLong(row -> row.key().position()))
            .collect(Collectors.groupingBy(row -> row.key().outbox()));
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
        settling.inTransaction(() -> {
          settling.run("BEGIN; SET CONSTRAINTS ALL IMMEDIATE");
          return statements.run();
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
        idsOf(rows),
        rows.stream().allMatch(row -> row.transactionId() == 0)
            ? new long[0]
            : rows.stream().mapToLong(row -> row.transactionId() & 0xFFFF_FFFFL).toArray());
  }

  /** Encodes a binary {@code uuid[]}, because parsing text takes a fifth of the server's time. */
  private Array idsOf(List<Acknowledged> rows) throws SQLException {
    int bytesPerId = 2 * Long.BYTES;
    ByteBuffer array =
        ByteBuffer.allocate(5 * Integer.BYTES + rows.size() * (Integer.BYTES + bytesPerId));
    // The header has one dimension, no nulls, the type, the length, and the first index.
    array.putInt(1).putInt(0).putInt(Oid.UUID).putInt(rows.size()).putInt(1);
    for (Acknowledged row : rows) {
      UUID id = UUID.fromString(row.key().id());
      array
          .putInt(bytesPerId)
          .putLong(id.getMostSignificantBits())
          .putLong(id.getLeastSignificantBits());
    }
    return new PgArray(settling.jdbc().unwrap(BaseConnection.class), Oid.UUID_ARRAY, array.array());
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
