package org.outboxconnect.bench.pipeline;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Map;
import org.outboxconnect.bench.relay.OursSide;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Wait;

/** Our relay with a database and a slot of its own, in which it can keep held events. */
final class HeldSide extends OursSide {

  private static final String NAME = Contender.HELD.label();
  private static final int TRANSACTION = 100;
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  HeldSide(Path connectorFile) {
    super(NAME, connectorFile, packaged -> packaged.with("slot.name", NAME));
  }

  @Override
  public void install(PostgresServer postgres) throws SQLException {
    super.install(postgres);
    execute(postgres, "SELECT outbox_create(current_schema, 'outbox', '%s')".formatted(NAME));
  }

  @Override
  public String slot() {
    return NAME;
  }

  /** Makes the running relay park events, whose topic accepts no record of their size. */
  static void hold(EmbeddedStack stack, int events) throws SQLException {
    stack.broker().createTopic("held.events", 1, Map.of("max.message.bytes", "200"));
    try (Connection connection = stack.postgres().dataSource(NAME).getConnection()) {
      for (int first = 1; first <= events; first += TRANSACTION) {
        number(
            connection,
            "SELECT count(outbox_write('held', n::text, 'Placed', to_jsonb(repeat('x', 498)))) FROM generate_series(%d, %d) AS n"
                .formatted(first, Math.min(events, first + TRANSACTION - 1)));
      }
      awaitSlot(stack.postgres());
      Wait.require(
          "%d held events".formatted(events),
          TIMEOUT,
          () -> number(connection, "SELECT count(*) FROM outbox_held") == events);
    }
    execute(stack.postgres(), "VACUUM ANALYZE outbox, outbox_held"); // so that no drain pays for it
  }

  /**
   * Waits until the running relay's slot needs none of the present WAL. The next drain would
   * otherwise read the backlogs of the other database.
   */
  static void awaitSlot(PostgresServer postgres) throws SQLException {
    try (Connection connection = postgres.connect()) {
      long end = number(connection, "SELECT pg_current_wal_insert_lsn() - '0/0'");
      // A slot can restart only at a logged snapshot.
      String restart =
          "SELECT restart_lsn - '0/0', pg_log_standby_snapshot() FROM pg_replication_slots WHERE slot_name = '%s'"
              .formatted(NAME);
      Wait.require("the slot to advance", TIMEOUT, () -> number(connection, restart) >= end);
    }
  }

  private static long number(Connection connection, String query) throws SQLException {
    return Queries.one(connection, query, row -> row.getLong(1));
  }

  private static void execute(PostgresServer postgres, String sql) throws SQLException {
    try (Connection connection = postgres.dataSource(NAME).getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }
}
