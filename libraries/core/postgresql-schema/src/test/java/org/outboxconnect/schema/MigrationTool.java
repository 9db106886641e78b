package org.outboxconnect.schema;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import javax.sql.DataSource;
import liquibase.Scope;
import liquibase.changelog.FastCheckService;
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

/** Runs all migrations of outbox and inbox as a role, in the schema outbox_connect. */
enum MigrationTool {
  PSQL {
    @Override
    void migrate(TestDatabase database, String role, String password) throws Exception {
      Shell shell =
          new Shell(database.server(), database.name())
              .with("PGUSER", role)
              .with("PGPASSWORD", password)
              .with("PGOPTIONS", "-c search_path=outbox_connect");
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
    void migrate(TestDatabase database, String role, String password) {
      DataSource dataSource = dataSource(database, role, password);
      for (int run = 0; run < 2; run++) {
        // sample: flyway
        for (String part : List.of("outbox", "inbox")) {
          Flyway.configure()
              .dataSource(dataSource)
              .schemas("outbox_connect")
              .locations("classpath:org/outboxconnect/schema/migrations/" + part)
              .table(part + "_schema_history")
              .baselineOnMigrate(true) // the schema may already have tables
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
    void migrate(TestDatabase database, String role, String password) throws Exception {
      update(database, role, password, changeLog());
    }
  };

  abstract void migrate(TestDatabase database, String role, String password) throws Exception;

  /** Installs the outbox up to V40, with this tool's history. */
  void migrateOutboxTo40(TestDatabase database, String role, String password) throws Exception {
    if (this == LIQUIBASE) {
      String all = changeLog();
      String first = all.substring(0, all.indexOf("<changeSet id=\"outbox-41\""));
      update(database, role, password, first + "</databaseChangeLog>");
      // Liquibase remembers that a change log of this name was up to date.
      Scope.getCurrentScope().getSingleton(FastCheckService.class).clearCache();
      return;
    }
    Flyway.configure()
        .dataSource(dataSource(database, role, password))
        .schemas("outbox_connect")
        .locations("classpath:org/outboxconnect/schema/migrations/outbox")
        .table("outbox_schema_history")
        .target("40")
        .load()
        .migrate();
  }

  private static void update(TestDatabase database, String role, String password, String xml)
      throws Exception {
    Path folder = Files.createTempDirectory("liquibase");
    Path changelog = Files.writeString(folder.resolve("changelog.xml"), xml);
    ResourceAccessor files =
        new CompositeResourceAccessor(
            new DirectoryResourceAccessor(folder), new ClassLoaderResourceAccessor());
    PGSimpleDataSource source = dataSource(database, role, password);
    source.setCurrentSchema("outbox_connect");
    try (Connection connection = source.getConnection()) {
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

  /** Repeats the documented change set for each migration. */
  private static String changeLog() {
    String changeSet = Manual.only("docs/guides/install.md", "change-set");
    String locks = Manual.only("docs/guides/install.md", "change-set-41");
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
                .replaceFirst("<sqlFile", (version == 41 ? locks : "") + "<sqlFile")
                .replace("outbox-1", part + "-" + version)
                .replace("V1__outbox.sql", script.name())
                .replace("migrations/outbox/", "migrations/" + part + "/"));
      }
    }
    return xml.append("</databaseChangeLog>").toString();
  }

  static PGSimpleDataSource dataSource(TestDatabase database, String role, String password) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(database.server().jdbcUrl(database.name()));
    source.setUser(role);
    source.setPassword(password);
    return source;
  }
}
