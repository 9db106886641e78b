package org.outboxconnect.schema;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import javax.sql.DataSource;
import liquibase.Scope;
import liquibase.command.CommandScope;
import liquibase.database.Database;
import liquibase.database.DatabaseFactory;
import liquibase.database.jvm.JdbcConnection;
import liquibase.resource.ClassLoaderResourceAccessor;
import liquibase.resource.CompositeResourceAccessor;
import liquibase.resource.DirectoryResourceAccessor;
import liquibase.resource.ResourceAccessor;
import org.flywaydb.core.Flyway;
import org.outboxconnect.schema.SchemaScripts.Script;
import org.outboxconnect.testing.Manual;
import org.postgresql.ds.PGSimpleDataSource;

/** Runs all migrations of outbox and inbox as a role, in the first schema of its search path. */
enum MigrationTool {
  PSQL {
    @Override
    void migrate(TestDatabase database, String role, String password, String schema)
        throws Exception {
      Shell shell =
          new Shell(database.server(), database.name())
              .with("PGUSER", role)
              .with("PGPASSWORD", password)
              .with("PGOPTIONS", "-c search_path=" + schema);
      for (Script script : SchemaScripts.OUTBOX.scripts()) {
        shell.psql("-1", "-f", "schema/migrations/outbox/" + script.name());
      }
      for (Script script : SchemaScripts.INBOX.scripts()) {
        shell.psql("-1", "-f", "schema/migrations/inbox/" + script.name());
      }
    }
  },

  /** The loop is that of install.md. The second run must find nothing to do. */
  FLYWAY {
    @Override
    void migrate(TestDatabase database, String role, String password, String schema) {
      DataSource dataSource = dataSource(database, role, password, schema);
      for (int run = 0; run < 2; run++) {
        // sample: flyway
        for (String part : List.of("outbox", "inbox")) {
          Flyway.configure()
              .dataSource(dataSource)
              .locations("classpath:org/outboxconnect/schema/migrations/" + part)
              .table(part + "_schema_history")
              .baselineOnMigrate(true) // your tables already exist
              .baselineVersion("0")
              .load()
              .migrate();
        }
        // sample: end
      }
    }
  },

  /** The change sets follow install.md. The second run must find nothing to do. */
  LIQUIBASE {
    @Override
    void migrate(TestDatabase database, String role, String password, String schema)
        throws Exception {
      Path folder = Files.createTempDirectory("liquibase");
      Path changelog = Files.writeString(folder.resolve("changelog.xml"), changeLog());
      ResourceAccessor files =
          new CompositeResourceAccessor(
              new DirectoryResourceAccessor(folder), new ClassLoaderResourceAccessor());
      try (Connection connection = dataSource(database, role, password, schema).getConnection()) {
        Database liquibase =
            DatabaseFactory.getInstance()
                .findCorrectDatabaseImplementation(new JdbcConnection(connection));
        for (int run = 0; run < 2; run++) {
          Scope.child(
              Scope.Attr.resourceAccessor,
              files,
              () ->
                  new CommandScope("update")
                      .addArgumentValue("changelogFile", "changelog.xml")
                      .addArgumentValue("database", liquibase)
                      .execute());
        }
      } finally {
        Files.delete(changelog);
        Files.delete(folder);
      }
    }
  };

  abstract void migrate(TestDatabase database, String role, String password, String schema)
      throws Exception;

  /** Repeats the documented change set for each migration. */
  private static String changeLog() {
    String changeSet = Manual.only("docs/guides/install.md", "change-set");
    StringBuilder xml =
        new StringBuilder(
            """
            <databaseChangeLog xmlns="http://www.liquibase.org/xml/ns/dbchangelog"
                xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
                xsi:schemaLocation="http://www.liquibase.org/xml/ns/dbchangelog
                    http://www.liquibase.org/xml/ns/dbchangelog/dbchangelog-latest.xsd">
            """);
    for (String part : List.of("outbox", "inbox")) {
      SchemaScripts scripts = part.equals("outbox") ? SchemaScripts.OUTBOX : SchemaScripts.INBOX;
      int version = 0;
      for (Script script : scripts.scripts()) {
        version++;
        xml.append(
            changeSet
                .replace("outbox-1", part + "-" + version)
                .replace("outbox/V1__outbox.sql", part + "/" + script.name()));
      }
    }
    return xml.append("</databaseChangeLog>").toString();
  }

  private static DataSource dataSource(
      TestDatabase database, String role, String password, String schema) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(database.server().jdbcUrl(database.name()));
    source.setUser(role);
    source.setPassword(password);
    source.setCurrentSchema(schema);
    return source;
  }
}
