package org.outboxconnect.it.monitor;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.connect.ConnectorFile;

/**
 * An outbox in schema {@code sales} with a connector of its own. Table, slot, publication and
 * connector have the same name.
 *
 * @param function the suffix of its write function, which selects the write mode
 * @param preset a file of connector-configs
 */
record WatchedOutbox(String name, String function, String preset) {

  private static final String POLLING_PRESET = "outbox-polling.json";

  static final WatchedOutbox TRANSIENT = new WatchedOutbox("outbox", "write", "outbox-cdc.json");
  static final WatchedOutbox RETAINED = new WatchedOutbox("retained", "append", "outbox-cdc.json");
  static final WatchedOutbox GUARDED = new WatchedOutbox("guarded", "write", "outbox-cdc.json");
  static final WatchedOutbox POLLING = new WatchedOutbox("polled", "append", POLLING_PRESET);

  /** Gets five transient events after its relay has stopped, and no others. */
  static final WatchedOutbox SILENT = new WatchedOutbox("silent", "write", "outbox-cdc.json");

  static final List<WatchedOutbox> MODES = List.of(TRANSIENT, RETAINED, GUARDED, SILENT, POLLING);

  boolean isPolled() {
    return preset.equals(POLLING_PRESET);
  }

  /** Creates the outbox, and returns its connector. */
  ConnectorFile install(CdcPipeline pipeline) throws SQLException {
    try (Connection superuser = pipeline.superuser();
        Statement statement = superuser.createStatement()) {
      statement.execute("SELECT outbox_create('sales', '%1$s', '%1$s', '%1$s')".formatted(name));
      statement.execute("SET outbox.table_name = " + name);
      ConnectorFile connector = pipeline.packagedConnector(preset).named(name);
      if (isPolled()) {
        statement.execute("SELECT outbox_create_polling('%s')".formatted(name));
        statement.execute("GRANT outbox_poller TO " + CdcPipeline.RELAY);
        SchemaScripts.ROLES.apply(superuser);
        return connector.with("table", "sales." + name).with("aggregate.types", "order");
      }
      SchemaScripts.ADMIN.apply(superuser);
      return connector
          .with("topic.prefix", name)
          .with("slot.name", name)
          .with("publication.name", name);
    }
  }

  /** The statement that writes events of aggregate type {@code order}. */
  String write(int count) {
    return "SELECT %s_%s('order', 'o-' || n, 'OrderPlaced', '{}'::jsonb) FROM generate_series(1, %d) AS n"
        .formatted(name, function, count);
  }

  /** How the monitor's webhooks name it. */
  String subject() {
    return "outbox sales.%s of server main".formatted(name);
  }

  /** The monitor's settings for the database. They name no outbox and no slot. */
  static String serverSettings(CdcPipeline pipeline) throws SQLException {
    pipeline.run("CREATE ROLE watcher LOGIN PASSWORD 'watcher' IN ROLE pg_monitor, outbox_monitor");
    return "servers: [{name: main, url: '%s', user: watcher, password: watcher}]\n"
        .formatted(pipeline.stack().postgres().jdbcUrl("shop"));
  }
}
