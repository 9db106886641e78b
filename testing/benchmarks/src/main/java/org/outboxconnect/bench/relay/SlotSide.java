package org.outboxconnect.bench.relay;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import org.outboxconnect.stack.postgres.PostgresServer;

/** A way that reads a replication slot. */
public interface SlotSide extends RelaySide {

  /** Name of the slot. */
  String slot();

  /** The tables to empty, or the next run would vacuum or send their rows. */
  String tables();

  /** The PL/pgSQL statements that write one event from the variables of {@link OrderBacklog}. */
  String eventStatements();

  @Override
  default void awaitActive(PostgresServer postgres) {
    new Slots(postgres).awaitActive(slot());
  }

  @Override
  default void awaitIdle(PostgresServer postgres) {
    new Slots(postgres).awaitIdle(slot());
  }

  /** Drops the slot if it exists, once nothing reads it. */
  default void dropSlot(PostgresServer postgres) throws SQLException {
    new Slots(postgres).drop(slot());
  }

  @Override
  default void clean(PostgresServer postgres) throws SQLException {
    dropSlot(postgres);
    try (Connection connection = postgres.dataSource(database()).getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("SET outbox.marking = on; TRUNCATE " + tables());
    }
  }
}
