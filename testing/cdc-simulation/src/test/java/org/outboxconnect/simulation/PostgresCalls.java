package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.postgres.PostgresCdcStore;
import org.outboxconnect.connect.internal.cdc.reader.DirectStream;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.stack.postgres.PostgresServer;

/** How the simulation's connector and writers reach a real server. */
final class PostgresCalls {

  private PostgresCalls() {}

  static CdcConfig config(PostgresServer server, String database) {
    Map<String, String> settings = new HashMap<>(CdcSimulation.config(true, false).given());
    settings.put("database.hostname", server.host());
    settings.put("database.port", Integer.toString(server.port()));
    settings.put("database.dbname", database);
    settings.put("database.user", server.user());
    settings.put("database.password", server.password());
    return new CdcConfig(settings);
  }

  static CdcStore connect(CdcConfig config) throws SQLException {
    return new PostgresCdcStore(
        config, (connection, catalog, origin) -> DirectStream.start(config, catalog, origin));
  }

  static String writing(Event event) {
    String function =
        switch (event.mode()) {
          case TRANSIENT -> "outbox_write";
          case RETAINED -> "outbox_append";
          case WAL_MESSAGE -> "outbox_emit";
          case STAYING -> throw new IllegalArgumentException("No function writes such a row");
        };
    return "%s('%s', '%s', 'Changed', '%s', id => '%s')"
        .formatted(
            function, event.aggregateType(), event.aggregateId(), event.payload().json, event.id());
  }
}
