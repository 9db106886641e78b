package org.outboxconnect.it.sql;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import java.lang.reflect.Field;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.net.TcpProxy;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.testing.RequiredTool;

@Tag("extended")
@RequiredTool("mysqld")
@SuppressWarnings({"try", "UnusedVariable"})
class MySqlRelayIT extends MySqlFamilyRelayIT {

  MySqlRelayIT() {
    super(SqlProduct.MYSQL);
  }

  /** The new primary has the same tables, and events that were committed after the promotion. */
  @Test
  void should_follow_a_switchover_whose_old_connections_survive() throws Exception {
    try (SqlDatabaseServer promoted = SqlDatabaseServer.start(SqlProduct.MYSQL);
        TestDatabase primary = new TestDatabase(promoted, database.name).installed();
        TcpProxy address = TcpProxy.to(SqlDatabaseServer.HOST, database.server.port());
        HikariDataSource pool = new HikariDataSource()) {
      String url = promoted.jdbcUrl(database.name, address.port());
      pool.setJdbcUrl(url);
      pool.setUsername(SqlDatabaseServer.USER);
      pool.setPassword(SqlDatabaseServer.PASSWORD);
      pool.setMaximumPoolSize(20);
      try (OutboxRelay pooled = database.relay().dataSource(pool).start();
          OutboxRelay direct =
              database
                  .relay()
                  .url(url, SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD)
                  .start()) {
        BooleanSupplier shareBuckets =
            () -> pooled.health().buckets() == 32 && direct.health().buckets() == 32;
        Wait.require(
            "both relays",
            TestDatabase.PATIENCE,
            () -> shareBuckets.getAsBoolean() && address.connections() > 20);

        database.run("SET GLOBAL super_read_only = 1");
        address.moveTo(promoted.port());
        primary.write(
            IntStream.range(0, 50).mapToObj(n -> event("a" + n, n)).toArray(OutboxEvent[]::new));

        awaitDelivery(primary, Duration.ofSeconds(30));
        Wait.require(
            "both relays on the new primary",
            Duration.ofSeconds(30),
            () -> primary.admin.outbox("outbox").status().instances().size() == 2);
      }
    } finally {
      database.run("SET GLOBAL read_only = 0");
    }
  }

  @Test
  void should_park_50_megabytes_in_a_small_heap_and_resume_after_the_heap_was_full()
      throws Exception {
    database.run(
        "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES (UUID(), '%s', 'large', 'A', REPEAT('1', 50000000))"
            .formatted(type));
    database.write(event("a", 1));
    List<String> command =
        JavaCommand.of(System.getProperty("java.class.path"), FullHeap.class.getName())
            .heapMegabytes(128)
            .arguments(database.url(), TestDatabase.broker().bootstrapServers());
    OutboxAdmin outbox = database.admin.outbox("outbox");

    try (WorkFolder folder = WorkFolder.create();
        ChildProcess service =
            ChildProcess.start(
                "service", command, Map.of(), folder.path(), folder.log("service"))) {
      Wait.require(
          "the other event",
          TestDatabase.PATIENCE,
          () -> outbox.status().waiting() == 1 && outbox.status().parked().count() == 1);
      assertThat(outbox.parked().list(null, 1).get(0).reason()).isEqualTo("record-size");

      Files.createFile(folder.path().resolve("fill"));
      boolean isFreed =
          Wait.until(
              TestDatabase.PATIENCE,
              () -> {
                database.write(event("a", 2));
                return Files.exists(folder.path().resolve("freed")) || !service.isAlive();
              });
      assertThat(isFreed && service.isAlive())
          .as(() -> "a full heap; the service logged:\n" + service.logTail(30))
          .isTrue();
      database.write(event("a", 3));

      assertThat(Wait.until(TestDatabase.PATIENCE, () -> outbox.status().waiting() == 1))
          .as(() -> "delivery; the service logged:\n" + service.logTail(30))
          .isTrue();
      assertThat(service.logTail(500)).contains("OutOfMemoryError");
    }
  }

  /**
   * An application that fills its heap once the file {@code fill} exists, until its relay fails.
   */
  static final class FullHeap {

    private static Object[] hoard;

    public static void main(String[] arguments) throws Exception {
      OutboxRelay relay =
          OutboxRelay.builder()
              .url(arguments[0], SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD)
              .kafka(Map.of("bootstrap.servers", arguments[1]))
              .start();
      Wait.require("the signal", TestDatabase.PATIENCE, () -> Files.exists(Path.of("fill")));
      // health() would need memory.
      Object loop = field(relay, "loop").get(relay);
      Field fatal = field(loop, "fatal");
      Object error = null;
      // Reflection needs memory until the JVM has specialized it for this field.
      for (int call = 0; call < 1_000; call++) {
        error = fatal.get(loop);
      }
      long end = System.nanoTime();
      for (int size = 1 << 20; error == null || System.nanoTime() - end < 0; ) {
        if (error == null) {
          error = fatal.get(loop);
          end = System.nanoTime() + 3_000_000_000L; // so that its recovery can fail too
        }
        try {
          hoard = new Object[] {hoard, new byte[size]};
        } catch (OutOfMemoryError full) {
          size /= 4;
        }
      }
      hoard = null;
      System.out.println("The relay caught " + error);
      Files.createFile(Path.of("freed"));
      Thread.currentThread().join();
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
      Field field = owner.getClass().getDeclaredField(name);
      field.setAccessible(true);
      return field;
    }
  }
}
