package org.outboxconnect.operations.internal.server;

import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.schema.internal.SchemaFiles;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/** Quotes names and values, and runs the SQL files of the schema. */
public final class Sql {

  private static final int ATTEMPTS = 5;

  private Sql() {}

  /** Quotes a name. */
  public static String identifier(String name) {
    return Queries.identifier(name);
  }

  /**
   * Quotes a value as an SQL string literal. The literal is correct whether {@code
   * standard_conforming_strings} is on or off.
   */
  public static String literal(String text) {
    return (text.contains("\\") ? "E'" : "'") + text.replace("\\", "\\\\").replace("'", "''") + "'";
  }

  /**
   * Reads packaged SQL files, such as {@code admin/3_slot.sql}, and returns their statements. The
   * list starts with a {@code SET} statement that tells the files which outbox table to work on.
   */
  public static List<String> files(String table, String... paths) {
    List<String> statements = new ArrayList<>();
    statements.add("SET outbox.table_name = " + literal(table) + ";");
    for (String path : paths) {
      // Split the file before each DO block. PostgreSQL lets a DO block commit only if it is sent
      // as a statement by itself.
      statements.addAll(List.of(SchemaFiles.read(path).split("(?m)^(?=DO \\$block\\$)", -1)));
    }
    return statements;
  }

  /**
   * Runs statements, and retries a statement that fails because of a deadlock or a concurrent
   * change of the same catalog row. Such conflicts can occur with relays that are running at the
   * same time. Because of the retries, the caller must pass only statements that are safe to
   * repeat. A statement that is part of a larger transaction is not retried.
   */
  public static void runWithRetries(Context context, List<String> statements) throws SQLException {
    for (String sql : statements) {
      runWithRetries(context, sql);
    }
  }

  private static void runWithRetries(Context context, String sql) throws SQLException {
    BaseConnection connection = context.database().connection().unwrap(BaseConnection.class);
    boolean isAlone = connection.getTransactionState() == TransactionState.IDLE;
    for (int attempt = 1; ; attempt++) {
      try {
        run(context, List.of(sql));
        return;
      } catch (SQLException failure) {
        isAlone &= connection.getTransactionState() == TransactionState.IDLE;
        if (!isAlone || attempt == ATTEMPTS || !Queries.isCollision(failure)) {
          throw failure;
        }
      }
    }
  }

  /** Runs statements one by one, and reports their notices and warnings. */
  public static void run(Context context, List<String> statements) throws SQLException {
    run(context.database(), statements, context.output()::message, context.output()::warning);
  }

  /** Runs statements one by one, and passes their notices and warnings to the given consumers. */
  public static void run(
      PostgresDatabase database,
      List<String> statements,
      Consumer<String> notices,
      Consumer<String> warnings)
      throws SQLException {
    for (String sql : statements) {
      try (Statement statement = database.connection().createStatement()) {
        statement.setEscapeProcessing(false);
        new Notices(statement, notices, warnings).execute(sql);
      }
    }
  }
}
