package org.outboxconnect.quarkus;

import io.quarkus.runtime.StartupEvent;
import jakarta.annotation.Priority;
import jakarta.enterprise.event.Observes;
import java.sql.SQLException;
import javax.sql.DataSource;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;

// sample: migrate
class OutboxSchema {

  // The priority runs it before the relay and the consumers start.
  void migrate(@Observes @Priority(1) StartupEvent start, DataSource dataSource)
      throws SQLException {
    SchemaMigrator.migrate(dataSource, SchemaScripts.OUTBOX, "outbox_connect");
    SchemaMigrator.migrate(dataSource, SchemaScripts.INBOX, "outbox_connect");
  }
}
// sample: end
