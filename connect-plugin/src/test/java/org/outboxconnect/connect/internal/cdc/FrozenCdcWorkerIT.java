package org.outboxconnect.connect.internal.cdc;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.Socket;
import java.sql.SQLException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.stack.process.Wait;

/** A worker freezes, its kernel keeps its connections open, and another worker gets its task. */
@Tag("extended")
class FrozenCdcWorkerIT {

  private static final String BACKEND =
      "SELECT pid FROM pg_stat_activity WHERE usename = 'relay' AND ";
  private static final int LARGE = 200_000;

  private static volatile boolean isFrozen;
  private static volatile CompletableFuture<Void> thaw;

  @AutoClose private CdcDatabase database;
  private FutureTask<Void> worker;

  @BeforeEach
  void create() throws SQLException {
    database = new CdcDatabase();
    isFrozen = false;
    thaw = new CompletableFuture<>();
  }

  @AfterEach
  void endWorker() throws Exception {
    thaw.complete(null);
    if (worker != null) {
      worker.get();
    }
  }

  @Test
  void should_take_over_from_a_worker_that_freezes_in_the_middle_of_a_page() throws Exception {
    database.dropSlots();
    database.run(
        "SELECT outbox_write('order', 'large', 'E', to_jsonb(repeat('x', %d + n))) FROM generate_series(1, 30) AS n"
            .formatted(LARGE - 2));
    String backend = freezeWorkerAt("wait_event = 'ClientWrite'");
    assertThat(
            database.has("SELECT 1 FROM pg_locks WHERE locktype = 'advisory' AND pid = " + backend))
        .isTrue();

    try (SteadyWriter writer = new SteadyWriter(database);
        DrivenCdcTask task = new DrivenCdcTask(database.defaults())) {
      assertThat(database.status("problem_code")).isEqualTo("slot_missing");
      writer.assertStreamingResumes(database, task, 1);

      assertThat(task.payloads)
          .filteredOn(size -> size > LARGE)
          .isEqualTo(DrivenCdcTask.range(LARGE + 1, LARGE + 30));
      assertThat(database.has(BACKEND + "pid = " + backend)).isFalse();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void should_take_over_from_a_worker_that_freezes_before_it_commits_its_deletes(
      boolean isSlotDropped) throws Exception {
    database.write("outbox_write", SteadyWriter.OTHERS, SteadyWriter.OTHERS);
    String backend =
        freezeWorkerAt(
            "state = 'idle in transaction' AND backend_xid IS NOT NULL AND query LIKE '%outbox_cdc_settle%'");
    if (isSlotDropped) {
      database.dropSlots();
    }

    try (SteadyWriter writer = new SteadyWriter(database);
        DrivenCdcTask task = new DrivenCdcTask(database.defaults())) {

      writer.assertStreamingResumes(database, task, 1);

      assertThat(task.payloads)
          .as("the event whose delete was undone")
          .contains(SteadyWriter.OTHERS);
      assertThat(database.has(BACKEND + "pid = " + backend)).isFalse();
    }
  }

  /** Runs a task until it has frozen, and returns the process ID of its backend in this state. */
  private String freezeWorkerAt(String state) throws SQLException {
    // Within one JVM, two Debezium tasks need different prefixes, which name their MBeans.
    var settings =
        database.defaults(
            "driver.socketFactory", Sockets.class.getName(), "topic.prefix", "frozen");
    worker =
        new FutureTask<>(() -> {
          try (DrivenCdcTask task = new DrivenCdcTask(settings)) {
            task.pollUntil(() -> isFrozen);
            thaw.join();
          }
          return null;
        });
    new Thread(worker, "frozen-worker").start();
    Wait.require(
        "the worker to freeze",
        DrivenCdcTask.TIMEOUT,
        () -> isFrozen && database.has(BACKEND + state));
    return database.texts(BACKEND + state).get(0);
  }

  private static void waitIfFrozen() {
    if (isFrozen) {
      thaw.join();
    }
  }

  /** Freezes all its sockets within the first large result, or after the first deletes. */
  public static final class Sockets extends DriverSocketFactory {
    @Override
    public Socket createSocket() throws IOException {
      Socket socket = new FreezingSocket();
      socket.setReceiveBufferSize(16_384);
      return socket;
    }
  }

  private static final class FreezingSocket extends Socket {
    private long bytesSinceRequest;

    @Override
    public InputStream getInputStream() throws IOException {
      return new FilterInputStream(super.getInputStream()) {
        @Override
        public int read(byte[] bytes, int offset, int length) throws IOException {
          waitIfFrozen();
          int count = in.read(bytes, offset, length);
          bytesSinceRequest += count;
          if (bytesSinceRequest > LARGE / 2) {
            isFrozen = true;
          }
          return count;
        }
      };
    }

    @Override
    public OutputStream getOutputStream() throws IOException {
      return new FilterOutputStream(super.getOutputStream()) {
        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
          waitIfFrozen();
          out.write(bytes, offset, length);
          bytesSinceRequest = 0;
          if (new String(bytes, offset, length, ISO_8859_1).contains(".outbox_cdc_settle_rows(")) {
            isFrozen = true;
          }
        }
      };
    }

    @Override
    public void close() throws IOException {
      waitIfFrozen();
      super.close();
    }
  }
}
