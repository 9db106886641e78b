package org.outboxconnect.it.inbox;

import com.zaxxer.hikari.HikariDataSource;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;

/** Database and broker for consumers, and the processes in which they live. */
@SuppressWarnings("try") // close may throw anything
final class InboxStack implements AutoCloseable {

  private static final int HEAP_MEGABYTES = 768;

  private final WorkFolder folder = WorkFolder.create();
  private final AutoCloseable server;
  private final String databaseUrl;
  private final KafkaBroker broker;
  private final Topics topics;
  private final HikariDataSource pool;
  private final List<ChildProcess> processes = new CopyOnWriteArrayList<>();

  InboxStack(boolean onMySql) throws SQLException {
    // It is the consumers that are killed: what they commit need not be on the disk.
    if (onMySql) {
      SqlDatabaseServer mysql =
          SqlDatabaseServer.start(
              SqlProduct.MYSQL,
              "--max-connections=500",
              "--innodb-flush-log-at-trx-commit=2",
              "--skip-log-bin");
      server = mysql;
      mysql.createDatabase("model");
      databaseUrl =
          withLogin(mysql.jdbcUrl("model"), SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD);
    } else {
      PostgresServer postgres =
          PostgresServer.builder()
              .setting("max_connections", "500")
              .setting("synchronous_commit", "off")
              .start(folder);
      server = postgres;
      databaseUrl = withLogin(postgres.jdbcUrl(), postgres.user(), postgres.password());
    }
    broker =
        KafkaBroker.builder()
            .setting("group.min.session.timeout.ms", "500")
            .setting("group.consumer.min.session.timeout.ms", "500")
            .setting("group.consumer.session.timeout.ms", "4000")
            .setting("group.consumer.min.heartbeat.interval.ms", "100")
            .setting("group.consumer.heartbeat.interval.ms", "500")
            .heapMegabytes(HEAP_MEGABYTES)
            .start(folder);
    topics = new Topics(broker.bootstrapServers());
    pool = ConsumerProcess.pool(databaseUrl);
    SchemaMigrator.migrate(pool, SchemaScripts.INBOX, null);
    try (Connection connection = pool.getConnection()) {
      Journal.createTables(connection);
    }
  }

  String bootstrapServers() {
    return broker.bootstrapServers();
  }

  DataSource dataSource() {
    return pool;
  }

  private static String withLogin(String url, String user, String password) {
    return "%s?user=%s&password=%s".formatted(url, user, password);
  }

  Topics topics() {
    return topics;
  }

  Journal journal() {
    return new Journal(dataSource());
  }

  /** Starts a process with these consumers. */
  ChildProcess startConsumers(String process, boolean stopsAtGates, List<String> names) {
    List<String> arguments = new ArrayList<>();
    arguments.add(bootstrapServers());
    arguments.add(databaseUrl);
    arguments.add(Boolean.toString(stopsAtGates));
    arguments.addAll(names);
    JavaCommand java =
        JavaCommand.of(System.getProperty("java.class.path"), ConsumerProcess.class.getName())
            .heapMegabytes(HEAP_MEGABYTES)
            .option("-Dorg.slf4j.simpleLogger.defaultLogLevel=warn");
    ChildProcess started =
        ChildProcess.start(
            process,
            java.arguments(arguments.toArray(String[]::new)),
            Map.of(),
            folder.path(),
            folder.log(process));
    processes.add(started);
    return started;
  }

  void copyLogsTo(Path target) {
    folder.copyLogsTo(target);
  }

  @Override
  public void close() throws Exception {
    processes.forEach(ChildProcess::close);
    pool.close();
    topics.close();
    broker.close();
    server.close();
    folder.close();
  }
}
