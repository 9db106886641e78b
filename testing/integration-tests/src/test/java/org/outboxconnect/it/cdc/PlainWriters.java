package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.outboxconnect.stack.process.Wait;

/** Writers that keep running during a change. Each has one aggregate, and numbers its events. */
final class PlainWriters implements AutoCloseable {

  private static final int WRITERS = 3;
  private static final int LAST = 999_999_999;

  private final CdcPipeline pipeline;
  private final ExecutorService threads = Executors.newFixedThreadPool(WRITERS);
  private final List<Future<List<Integer>>> writers = new ArrayList<>();
  private final AtomicInteger committed = new AtomicInteger();
  private volatile boolean finishing;

  /** Commits one event, whose payload is its number. */
  interface Transaction {
    void run(Connection connection, int aggregate, int number) throws SQLException;
  }

  /** The SQL of a transaction is a format for the aggregate's number and the event's number. */
  PlainWriters(CdcPipeline pipeline, String transaction) {
    this(
        pipeline,
        pipeline::superuser,
        (connection, aggregate, number) -> {
          try (Statement statement = connection.createStatement()) {
            statement.execute(
                transaction.formatted(aggregate, number) + "; SELECT pg_sleep(0.004)");
          }
        });
  }

  PlainWriters(CdcPipeline pipeline, Callable<Connection> login, Transaction transaction) {
    this.pipeline = pipeline;
    for (int i = 0; i < WRITERS; i++) {
      int aggregate = i;
      writers.add(threads.submit(() -> write(login, transaction, aggregate)));
    }
  }

  private List<Integer> write(Callable<Connection> login, Transaction transaction, int aggregate)
      throws Exception {
    List<Integer> numbers = new ArrayList<>();
    try (Connection connection = login.call()) {
      for (int number = 0; number != LAST; ) {
        number = finishing ? LAST : number + 1;
        transaction.run(connection, aggregate, number);
        numbers.add(number);
        committed.incrementAndGet();
      }
    }
    return numbers;
  }

  int committed() {
    return committed.get();
  }

  void awaitMore() {
    int wanted = committed() + 600;
    Wait.require(
        "more events",
        CdcPipeline.GENEROUS,
        () -> committed() >= wanted || writers.stream().anyMatch(Future::isDone));
  }

  /** No transaction failed, and the topic has every event, with first deliveries in order. */
  List<ConsumerRecord<byte[], byte[]>> finishAndVerify(String topic) throws Exception {
    awaitMore();
    finishing = true;
    List<List<Integer>> written = new ArrayList<>();
    for (Future<List<Integer>> writer : writers) {
      written.add(writer.get());
    }
    try (TopicReader reader = pipeline.reader(topic)) {
      List<ConsumerRecord<byte[], byte[]>> records = reader.await(committed());
      while (records.stream().filter(record -> number(record) == LAST).count() < WRITERS) {
        records = reader.await(records.size() + 1);
      }
      Map<String, List<Integer>> byKey =
          records.stream()
              .collect(
                  Collectors.groupingBy(
                      TopicReader::key,
                      Collectors.mapping(PlainWriters::number, Collectors.toList())));
      assertThat(byKey.values().stream().map(numbers -> numbers.stream().distinct().toList()))
          .containsExactlyInAnyOrderElementsOf(written);
      System.out.printf("%s: %d events, %d records%n", topic, committed(), records.size());
      return records;
    }
  }

  private static int number(ConsumerRecord<byte[], byte[]> record) {
    return Integer.parseInt(TopicReader.value(record));
  }

  @Override
  public void close() {
    finishing = true;
    threads.shutdown();
  }
}
