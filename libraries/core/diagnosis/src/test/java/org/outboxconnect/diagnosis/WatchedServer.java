package org.outboxconnect.diagnosis;

import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** One server for all tests of a class, with a role for the monitor and a folder to work in. */
public final class WatchedServer implements BeforeAllCallback, AfterAllCallback {

  private final List<String> statements;
  private WorkFolder work;
  private PostgresServer server;

  private WatchedServer(List<String> statements) {
    this.statements = statements;
  }

  /** A server on which the superuser has done this. */
  public static WatchedServer after(String... statements) {
    return new WatchedServer(List.of(statements));
  }

  @Override
  public void beforeAll(ExtensionContext tests) throws SQLException {
    work = WorkFolder.create();
    server = PostgresServer.builder().start(work);
    Sql.run(server, statements.toArray(String[]::new));
  }

  @Override
  public void afterAll(ExtensionContext tests) {
    if (server != null) {
      server.close();
    }
    work.close();
  }

  public PostgresServer server() {
    return server;
  }

  public WorkFolder work() {
    return work;
  }

  /** As role {@code monitor}. */
  public ServerAccess access() {
    return new ServerAccess(server.jdbcUrl(), "monitor", () -> "monitor");
  }
}
