package org.outboxconnect.operations.internal.server;

import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.Objects;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.postgresql.util.PSQLWarning;
import org.postgresql.util.ServerErrorMessage;

/**
 * Reports the notices and warnings that PostgreSQL sends for one SQL statement. They are reported
 * while the statement is still running, because a statement can take minutes.
 */
final class Notices {

  private final Statement statement;
  private final Consumer<String> notices;
  private final Consumer<String> warnings;
  private @Nullable SQLWarning reported;

  Notices(Statement statement, Consumer<String> notices, Consumer<String> warnings) {
    this.statement = statement;
    this.notices = notices;
    this.warnings = warnings;
  }

  /**
   * Executes the statement, and reports its new notices and warnings every second. A second thread
   * does the reporting. That works because the JDBC driver lets another thread read the warnings
   * that have arrived so far.
   */
  void execute(String sql) throws SQLException {
    ScheduledExecutorService thread = Executors.newSingleThreadScheduledExecutor();
    try {
      var _ = thread.scheduleWithFixedDelay(this::reportProgress, 1, 1, TimeUnit.SECONDS);
      statement.execute(sql);
    } finally {
      thread.shutdown();
    }
    reportNew();
  }

  private void reportProgress() {
    try {
      reportNew();
    } catch (SQLException closed) {
      // Ignore the failure. The statement has ended, and the thread that executed it reports the
      // result.
    }
  }

  private synchronized void reportNew() throws SQLException {
    SQLWarning next = reported == null ? statement.getWarnings() : reported.getNextWarning();
    for (; next != null; next = next.getNextWarning()) {
      reported = next;
      if (next instanceof PSQLWarning warning && warning.getServerErrorMessage() != null) {
        report(warning.getServerErrorMessage());
      }
    }
  }

  /**
   * Reports a message only if our own PL/pgSQL code has raised it. PostgreSQL's own notices are
   * dropped, because they merely say that an object already exists.
   */
  private void report(ServerErrorMessage message) {
    String text =
        Stream.of(message.getMessage(), message.getDetail(), message.getHint())
            .filter(Objects::nonNull)
            .collect(Collectors.joining(" "));
    if ("exec_stmt_raise".equals(message.getRoutine())) {
      ("00000".equals(message.getSQLState()) ? notices : warnings).accept(text);
    }
  }
}
