package org.outboxconnect.it.cdc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.r2dbc.postgresql.PostgresqlConnectionConfiguration;
import io.r2dbc.postgresql.PostgresqlConnectionFactory;
import io.r2dbc.postgresql.api.PostgresqlConnection;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.stack.postgres.PostgresServer;

/**
 * The ways in which a service writes an event before it changes its order's row. For each order,
 * the slow transaction appends, the fast one appends, changes the row and commits, and then the
 * slow one changes the row and commits.
 */
public enum OvertakenWriter {
  CLIENT {
    @Override
    void write(CdcPipeline pipeline, String type, List<String> orders) throws SQLException {
      interleave(
          pipeline,
          orders,
          (connection, order, state) ->
              pipeline.writer().append(connection, OutboxEvent.of(type, order, "Changed", state)));
    }
  },
  WRITE_FUNCTION("SELECT outbox_write(?, ?, 'Changed', ?::jsonb)"),
  /** Its rows are retained. */
  APPEND_FUNCTION("SELECT outbox_append(?, ?, 'Changed', ?::jsonb)"),
  PLAIN_INSERT(
      "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES (gen_random_uuid(), ?, ?, 'Changed', ?::jsonb)"),
  ADOPTED_TABLE(
      "INSERT INTO legacy (aggregate_type, aggregate_id, event_type, payload) VALUES (?, ?, 'Changed', ?::jsonb)"),
  R2DBC {
    @Override
    void write(CdcPipeline pipeline, String type, List<String> orders) {
      PostgresServer server = pipeline.stack().postgres();
      PostgresqlConnectionFactory database =
          new PostgresqlConnectionFactory(
              PostgresqlConnectionConfiguration.builder()
                  .host(server.host())
                  .port(server.port())
                  .database(CdcPipeline.DATABASE)
                  .username(CdcPipeline.SERVICE)
                  .password(CdcPipeline.PASSWORD)
                  .build());
      String append = "SELECT outbox_write($1, $2, 'Changed', $3::jsonb)";
      String change = CHANGE.formatted("$1", "$2");
      PostgresqlConnection slow = database.create().block();
      PostgresqlConnection fast = database.create().block();
      try {
        for (String order : orders) {
          slow.beginTransaction().block();
          execute(slow, append, type, order, LAST);
          fast.beginTransaction().block();
          execute(fast, append, type, order, FIRST);
          execute(fast, change, order, FIRST);
          fast.commitTransaction().block();
          execute(slow, change, order, LAST);
          slow.commitTransaction().block();
        }
      } finally {
        slow.close().then(fast.close()).block();
      }
    }

    private void execute(PostgresqlConnection connection, String sql, String... values) {
      var statement = connection.createStatement(sql);
      for (int i = 0; i < values.length; i++) {
        statement.bind(i, values[i]);
      }
      statement.execute().flatMap(result -> result.getRowsUpdated()).blockLast();
    }
  },
  PYTHON {
    private static final String SCRIPT =
        """
        import sys, psycopg
        url, change, first, last, aggregate_type, *orders = sys.argv[1:]
        append = "SELECT outbox_write(%s, %s, 'Changed', %s::jsonb)"
        with psycopg.connect(url) as slow, psycopg.connect(url) as fast:
            for order in orders:
                slow.execute(append, [aggregate_type, order, last])
                fast.execute(append, [aggregate_type, order, first])
                fast.execute(change, [order, first])
                fast.commit()
                slow.execute(change, [order, last])
                slow.commit()
        """;

    @Override
    void write(CdcPipeline pipeline, String type, List<String> orders) throws Exception {
      PostgresServer server = pipeline.stack().postgres();
      String url =
          "postgres://%s:%s@%s:%d/%s"
              .formatted(
                  CdcPipeline.SERVICE,
                  CdcPipeline.PASSWORD,
                  server.host(),
                  server.port(),
                  CdcPipeline.DATABASE);
      List<String> command =
          new ArrayList<>(
              List.of(
                  INTERPRETER, "-c", SCRIPT, url, CHANGE.formatted("%s", "%s"), FIRST, LAST, type));
      command.addAll(orders);
      Process python = new ProcessBuilder(command).redirectErrorStream(true).start();
      String output = new String(python.getInputStream().readAllBytes(), UTF_8);
      assertThat(python.waitFor()).as(output).isZero();
    }
  };

  /** The payload and the order's state of the transaction that commits first. */
  static final String FIRST = "1";

  static final String LAST = "2";

  /** Debian's, which has Debian's packages. */
  private static final String INTERPRETER = "/usr/bin/python3";

  private static final String CHANGE =
      "INSERT INTO orders VALUES (%s, %s) ON CONFLICT (id) DO UPDATE SET state = excluded.state";

  private final String sql;

  OvertakenWriter() {
    this("");
  }

  OvertakenWriter(String sql) {
    this.sql = sql;
  }

  static boolean hasPsycopg() throws Exception {
    return new ProcessBuilder(INTERPRETER, "-c", "import psycopg").start().waitFor() == 0;
  }

  /** Commits two events of each order. */
  void write(CdcPipeline pipeline, String type, List<String> orders) throws Exception {
    interleave(
        pipeline, orders, (connection, order, state) -> append(connection, type, order, state));
  }

  /** Appends one event, if this writer is an SQL statement. */
  void append(Connection connection, String type, String order, String payload)
      throws SQLException {
    execute(connection, sql, type, order, payload);
  }

  static void changeAndCommit(Connection connection, String order, String state)
      throws SQLException {
    execute(connection, CHANGE.formatted("?", "?"), order, state);
    connection.commit();
  }

  private static void interleave(CdcPipeline pipeline, List<String> orders, Append append)
      throws SQLException {
    try (Connection slow = pipeline.service();
        Connection fast = pipeline.service()) {
      for (String order : orders) {
        append.to(slow, order, LAST);
        append.to(fast, order, FIRST);
        changeAndCommit(fast, order, FIRST);
        changeAndCommit(slow, order, LAST);
      }
    }
  }

  private static void execute(Connection connection, String sql, String... values)
      throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < values.length; i++) {
        statement.setString(i + 1, values[i]);
      }
      statement.execute();
    }
  }

  private interface Append {
    void to(Connection connection, String order, String state) throws SQLException;
  }
}
