package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.List;

/** A database whose polled outbox keeps every event that the table {@code app.events} forwards. */
final class AdoptionFixture implements AutoCloseable {

  static final String SERIAL = "id bigserial PRIMARY KEY";
  static final String UUID = "id uuid PRIMARY KEY DEFAULT gen_random_uuid()";
  static final String MARKER = "published_at timestamptz";
  static final String STATE = "state text NOT NULL DEFAULT 'pending'";
  static final String PENDING = "waiting => $$state = 'pending'$$";

  private static final String CATALOG =
      """
      SELECT concat(oid, relacl) FROM pg_class WHERE oid > 16000
      UNION ALL SELECT concat(oid, md5(prosrc), proacl) FROM pg_proc WHERE oid > 16000
      UNION ALL SELECT concat(oid, tgenabled) FROM pg_trigger
      UNION ALL SELECT concat(oid, nspacl) FROM pg_namespace
      UNION ALL SELECT adoption::text FROM outbox_adoptions AS adoption
      UNION ALL SELECT id::text FROM outbox UNION ALL SELECT event_id::text FROM outbox_adoption_queue ORDER BY 1\
      """;

  final TestDatabase database;

  AdoptionFixture(int major) throws SQLException {
    this(TestDatabase.withOutbox(major));
  }

  AdoptionFixture(TestDatabase database) throws SQLException {
    this.database = database;
    SchemaScripts.ROLES.apply(database.admin());
    run("SELECT outbox_set_relay('polling')", "CREATE SCHEMA app");
  }

  static String table(String... definitions) {
    return """
    CREATE TABLE app.events (aggregate_type text NOT NULL DEFAULT 'order', aggregate_id text NOT NULL DEFAULT 'a',
      event_type varchar(30) NOT NULL DEFAULT 'Placed', payload jsonb NOT NULL,
      created_at timestamptz NOT NULL DEFAULT now(), %s)\
    """
        .formatted(String.join(", ", definitions));
  }

  static String insert(int payload) {
    return "INSERT INTO app.events (payload) VALUES ('%d')".formatted(payload);
  }

  static String insert(int payload, String columns, String values) {
    return "INSERT INTO app.events (payload, %s) VALUES ('%d', %s)"
        .formatted(columns, payload, values);
  }

  static String call(String... arguments) {
    return "CALL outbox_adopt('app.events'%s)"
        .formatted(arguments.length == 0 ? "" : ", " + String.join(", ", arguments));
  }

  void run(String... statements) throws SQLException {
    database.run(statements);
  }

  List<String> texts(String query) throws SQLException {
    return database.texts(query);
  }

  /** Runs a statement, and returns its notices and warnings. */
  String messages(String sql) throws SQLException {
    try (Statement statement = database.admin().createStatement()) {
      statement.execute(sql);
      StringBuilder messages = new StringBuilder();
      for (SQLWarning each = statement.getWarnings(); each != null; each = each.getNextWarning()) {
        messages.append(each.getMessage()).append('\n');
      }
      return messages.toString();
    }
  }

  /** Checks that the adoption is refused without a change, and returns the message and hint. */
  String refusal(String... arguments) throws SQLException {
    List<String> before = catalogAndRows();
    SQLException failure = catchThrowableOfType(SQLException.class, () -> run(call(arguments)));
    assertThat((Throwable) failure).hasMessageContainingAll("Cannot adopt", "Hint:");
    assertThat(catalogAndRows()).isEqualTo(before);
    return failure.getMessage();
  }

  List<String> catalogAndRows() throws SQLException {
    return List.of(catalog().toString(), rows().toString());
  }

  List<String> catalog() throws SQLException {
    return texts(CATALOG);
  }

  List<String> rows() throws SQLException {
    return texts("SELECT events::text FROM app.events ORDER BY 1");
  }

  List<Integer> forwarded() throws SQLException {
    return numbers("SELECT payload FROM outbox ORDER BY position");
  }

  List<Integer> numbers(String query) throws SQLException {
    return texts(query).stream().map(Integer::valueOf).toList();
  }

  /** The code of the outbox's problem, or an empty string. */
  String problem() throws SQLException {
    return texts("SELECT concat(problem_code) FROM outbox_status").get(0);
  }

  List<String> findings() throws SQLException {
    return texts("SELECT rule FROM outbox_check_adoptions()");
  }

  /** Deletes what cleanup may delete, and returns the remaining payloads. */
  List<Integer> cleanUp() throws SQLException {
    try (var housekeeper = database.connectAs("outbox_housekeeper")) {
      Sql.run(housekeeper, "SELECT outbox_cleanup('0', outbox => 'app.events')");
    }
    return numbers("SELECT payload FROM app.events ORDER BY payload");
  }

  @Override
  public void close() throws SQLException {
    database.close();
  }
}
