package org.outboxconnect.scan.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A send on another thread is outside the caller's transaction, even if its topic is listed. */
class OtherThreadsTest extends MarkedSources {

  private static final String SALES =
      """
      import org.springframework.transaction.annotation.Transactional;

      class Sales {
        SaleRepository repository;
        KafkaTemplate<String, Sale> kafka;
        Outbox outbox;
        TransactionTemplate transactions;
        ExecutorService workers;
        ScheduledExecutorService timers;
        TaskScheduler tasks;
        Sender sender;
        AsyncSender asyncSender;

        @Transactional
        public void sell(Sale sale, List<Sale> sales) {
          repository.save(sale);
          %s
        }

        @Async
        @Transactional
        public void sendHere(Sale sale) { kafka.send("sales", sale); }
      }
      """;

  private static final String SENDERS =
      """
      class Sender {
        KafkaTemplate<String, Sale> kafka;
        NoteRepository notes;
        Outbox outbox;

        @Transactional
        public void send(Sale sale) { kafka.send("sales", sale); }

        @Transactional
        public void noteAndSend(Sale sale) { notes.save(sale); kafka.send("sales", sale); }

        @Async
        @Transactional
        public void later(Sale sale) { kafka.send("sales", sale); }

        @Async("events")
        @Transactional(propagation = Propagation.REQUIRES_NEW)
        public void noteLater(Sale sale) { notes.save(sale); kafka.send("sales", sale); }

        @Async
        @Transactional
        public void publishLater(Sale sale) { outbox.publish(sale); }

        @Asynchronous
        public void inContainer(Sale sale) { kafka.send("sales", sale); }

        @Async
        @Transactional
        @EventListener
        public void on(Sold event) { kafka.send("sales", event); }
      }

      @Async
      class AsyncSender {
        KafkaTemplate<String, Sale> kafka;

        @Transactional
        public void send(Sale sale) { kafka.send("sales", sale); }
      }

      class SendTask implements Runnable {
        KafkaTemplate<String, Sale> kafka;

        public void run() { kafka.send("sales", null); }
      }

      class SendThread extends Thread {
        KafkaTemplate<String, Sale> kafka;

        public void run() { kafka.send("sales", null); }
      }
      """;

  @ParameterizedTest
  @ValueSource(
      strings = {
        "sender.later(sale);",
        "sender.noteLater(sale);",
        "sender.publishLater(sale);",
        "sender.inContainer(sale);",
        "asyncSender.send(sale);",
        "publisher.publishEvent(new Sold());",
        "workers.submit(() -> sender.send(sale));",
        "workers.submit(() -> sender.noteAndSend(sale));",
        "workers.submit(() -> outbox.publish(sale));",
        "workers.submit(() -> transactions.execute(status -> kafka.send(\"sales\", sale)));",
        "workers.invokeAll(List.of(() -> kafka.send(\"sales\", sale)));",
        "workers.execute(new SendTask());",
        "SendTask task = new SendTask(); workers.execute(task);",
        "Runnable task = () -> kafka.send(\"sales\", sale); new Thread(task).start();",
        "timers.schedule(() -> kafka.send(\"sales\", sale), 1, SECONDS);",
        "tasks.schedule(() -> kafka.send(\"sales\", sale), Instant.now());",
        "Executors.newFixedThreadPool(1).execute(() -> kafka.send(\"sales\", sale));",
        "ForkJoinPool.commonPool().submit(() -> kafka.send(\"sales\", sale));",
        "new Thread(() -> kafka.send(\"sales\", sale)).start();",
        "new Thread() { public void run() { kafka.send(\"sales\", sale); } }.start();",
        "new SendThread().start();",
        "Thread.startVirtualThread(() -> kafka.send(\"sales\", sale));",
        "Thread.ofVirtual().name(\"sender\").start(() -> kafka.send(\"sales\", sale));",
        "new Timer().schedule(new TimerTask() { public void run() { kafka.send(\"sales\", sale); } }, 1);",
        "try (var scope = StructuredTaskScope.open()) { scope.fork(() -> kafka.send(\"sales\", sale)); }",
        "CompletableFuture.runAsync(() -> sender.send(sale));",
        "price(sale).thenAcceptAsync(price -> kafka.send(\"sales\", sale));",
        "CompletableFuture.supplyAsync(() -> sale).thenAccept(each -> kafka.send(\"sales\", each));",
        "sales.parallelStream().filter(Sale::isPaid).forEach(each -> kafka.send(\"sales\", each));",
        "Mono.fromRunnable(() -> kafka.send(\"sales\", sale)).subscribeOn(elastic).subscribe();",
        "Mono.just(sale).publishOn(elastic).subscribe(each -> kafka.send(\"sales\", each));"
      })
  void should_report_a_send_that_a_transaction_hands_to_another_thread(String statement)
      throws IOException {
    List<DualWrite> found = scan(statement + " // publish-in-transaction");

    assertThat(found.getFirst().confidence()).isEqualTo("finding");
    assertThat(found.getFirst().transaction()).isEqualTo("Sales.sell");
    assertThat(found.getFirst().reason()).contains("on another thread");
  }

  @Test
  void should_accept_a_send_that_stays_on_the_thread_of_its_transaction() throws IOException {
    scan(
        """
        sender.noteAndSend(sale);
        sendHere(sale);
        outbox.publish(sale);
        sales.stream().forEach(each -> kafka.send("sales", each));
        transactions.execute(status -> kafka.send("sales", sale));
        workers.execute(() -> log.info("Sold"));
        new SendTask().run();
        kafka.send("other", sale); // publish-in-transaction
        }

        public void importSales(Sale sale) {
        workers.execute(() -> sender.noteAndSend(sale));
        }

        public void importSale(Sale sale) {
        workers.execute(() -> transactions.executeWithoutResult(status -> {
          repository.save(sale);
          kafka.send("sales", sale);
        }));
        """);
  }

  @Test
  void should_report_an_event_for_the_outbox_that_follows_the_commit() throws IOException {
    scan(
        """
        TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
          public void afterCommit() { outbox.publish(sale); } // publish-after-commit
        });
        """);
  }

  private List<DualWrite> scan(String statements) throws IOException {
    return assertMarkedLinesAreFound(
        Map.of(
            "application.properties",
            "outbox.kafka.topics=sales",
            "pom.xml",
            "<artifactId>outbox-spring-boot-starter</artifactId>",
            "Sales.java",
            SALES.formatted(statements),
            "Senders.java",
            SENDERS));
  }
}
