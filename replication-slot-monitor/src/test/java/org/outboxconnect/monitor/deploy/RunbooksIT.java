package org.outboxconnect.monitor.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestInstance.Lifecycle;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** Runs every statement of every runbook, on a server as the schema leaves it. */
@TestInstance(Lifecycle.PER_CLASS)
abstract class RunbooksIT {

  private static final Pattern BLOCK = Pattern.compile("(?ms)^ *```sql\n(.*?)^ *```$");
  private static final Pattern END = Pattern.compile(";\\s*(?:\n|$)");

  private final int major;
  private final String schema;
  private final WorkFolder work = WorkFolder.create();
  private PostgresServer server;

  RunbooksIT(int major, String schema) {
    this.schema = schema;
    this.major = major;
  }

  static List<Path> runbooks() {
    return RuleFiles.files(RuleFiles.RUNBOOKS, ".md").stream()
        .filter(page -> !statements(Yaml.text(page)).isEmpty())
        .toList();
  }

  @BeforeAll
  void start() throws SQLException {
    server = PostgresServer.builder().major(major).start(work);
    SchemaMigrator.migrate(server.dataSource(), SchemaScripts.OUTBOX, schema);
    SchemaMigrator.migrate(server.dataSource(), SchemaScripts.INBOX, schema);
    try (Connection admin = server.connect()) {
      SchemaScripts.ADMIN.apply(admin);
    }
  }

  @AfterAll
  void close() {
    server.close();
    work.close();
  }

  @ParameterizedTest
  @MethodSource("runbooks")
  void should_run_and_keep_the_slot(Path page) throws SQLException {
    run(statements(Yaml.text(page)).toArray(String[]::new));
    assertThat(slots()).isEqualTo("1");
  }

  @Test
  void should_make_room_when_the_page_says_so() throws SQLException {
    acts("OutboxSlotExhaustion.md", "ALTER SYSTEM", "pg_reload_conf");
    assertThat(
            Sql.ask(
                server,
                "SELECT setting FROM pg_file_settings WHERE name = 'max_slot_wal_keep_size' AND applied"))
        .isEqualTo("200GB");
  }

  @Test
  void should_notice_a_statement_that_no_longer_runs() {
    assertThat(
            statements(
                "```sql\nSELECT 1;\n```\n1. x\n\n   ```sql\n   SELECT no_such\n   FROM pg_stat_replication;\n   ```\n"))
        .hasSize(2)
        .last()
        .satisfies(broken -> assertThatThrownBy(() -> run(broken)).hasMessageContaining("no_such"));
  }

  private void acts(String page, String... beginnings) throws SQLException {
    List<String> acting =
        statements(Yaml.text(RuleFiles.RUNBOOKS.resolve(page))).stream()
            .filter(statement -> Arrays.stream(beginnings).anyMatch(statement::contains))
            .toList();
    assertThat(acting).hasSize(beginnings.length);
    for (String statement : acting) {
      run(statement);
    }
  }

  private String slots() throws SQLException {
    return Sql.ask(server, "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'outbox'");
  }

  private void run(String... statements) throws SQLException {
    try (Connection superuser = server.connect();
        Statement execution = superuser.createStatement()) {
      for (String statement : statements) {
        execution.execute(statement);
      }
    }
  }

  private static List<String> statements(String page) {
    return BLOCK
        .matcher(page)
        .results()
        .flatMap(block -> Stream.of(END.split(block.group(1))))
        .map(String::strip)
        .filter(statement -> !statement.isEmpty())
        .toList();
  }
}
