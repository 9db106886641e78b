package org.outboxconnect.bench.relay;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.function.UnaryOperator;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;

/** The bundle as packaged: {@code OutboxWriter} and {@code outbox-cdc.json}. */
public final class OursSide extends PackagedSide implements SlotSide {

  private static final String DATABASE = "ours";

  private final Path connectorFile;
  private final UnaryOperator<ConnectorFile> change;

  public OursSide(Path connectorFile) {
    this(connectorFile, packaged -> packaged);
  }

  /** A changed connector. */
  public OursSide(Path connectorFile, UnaryOperator<ConnectorFile> change) {
    this(DATABASE, OutboxMode.TRANSIENT, connectorFile, change);
  }

  /** In a database of its own. */
  public OursSide(String database, Path connectorFile) {
    this(database, OutboxMode.TRANSIENT, connectorFile, packaged -> packaged);
  }

  /** With a database, a write mode and a changed connector. */
  public OursSide(
      String database, OutboxMode mode, Path connectorFile, UnaryOperator<ConnectorFile> change) {
    super(database, mode);
    this.connectorFile = connectorFile;
    this.change = change;
  }

  @Override
  public void reset(PostgresServer postgres) throws SQLException {
    try (Connection connection = postgres.dataSource(database()).getConnection();
        Statement statement = connection.createStatement()) {
      // The previous run's slot was dropped, and its connector may have been of the other class.
      statement.execute("SELECT outbox_set_relay('unknown')");
      SchemaScripts.ADMIN.apply(connection);
    }
  }

  @Override
  public ConnectorFile connector() throws Exception {
    return change.apply(ConnectorFile.read(connectorFile)).with("database.dbname", database());
  }

  @Override
  public String slot() {
    return "outbox";
  }

  @Override
  public String tables() {
    return "outbox, outbox_copies, outbox_fallback";
  }
}
