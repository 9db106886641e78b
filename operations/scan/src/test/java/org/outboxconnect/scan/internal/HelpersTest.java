package org.outboxconnect.scan.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class HelpersTest extends MarkedSources {

  @Test
  void should_report_a_listed_send_that_a_helper_runs_after_the_commit() throws IOException {
    assertMarkedLinesAreFound(
        Map.of(
            "application.properties", "outbox.kafka.topics=loans",
            "pom.xml", "<artifactId>outbox-spring-boot-starter</artifactId>",
            "Loans.java",
                """
                class Loans {
                  LoanRepository repository;
                  KafkaTemplate<String, Loan> kafka;
                  Pending pending;

                  @Transactional
                  public void lend(Loan loan) {
                    repository.save(loan);
                    Helpers.later(() -> kafka.send("loans", loan)); // publish-after-commit
                    Helpers.later(this::announce); // publish-after-commit
                    Helpers.passed(() -> kafka.send("loans", loan)); // publish-after-commit
                    Helpers.wrapped(() -> kafka.send("loans", loan)); // publish-after-commit
                    Runnable send = () -> kafka.send("loans", loan); // publish-after-commit
                    Helpers.later(send);
                    pending.keep(() -> kafka.send("loans", loan)); // publish-after-commit
                    register(new Pending(() -> kafka.send("loans", loan))); // publish-after-commit
                    Helpers.elsewhere(() -> kafka.send("loans", loan)); // publish-in-transaction
                    Helpers.both(
                        () -> kafka.send("loans", loan),
                        () -> kafka.send("loans", loan)); // publish-after-commit
                    Helpers.again(3, () -> kafka.send("loans", loan));
                  }

                  void announce() { kafka.send("loans", null); }
                }

                class Helpers {
                  static void later(Runnable action) {
                    if (!TransactionSynchronizationManager.isSynchronizationActive()) {
                      action.run();
                      return;
                    }
                    TransactionSynchronizationManager.registerSynchronization(new TransactionSynchronization() {
                      public void afterCommit() { action.run(); }
                    });
                  }

                  static void passed(Runnable action) { later(action); }

                  static void wrapped(Runnable action) { later(() -> action.run()); }

                  static void elsewhere(Runnable action) { CompletableFuture.runAsync(action); }

                  static void both(Runnable first, Runnable second) {
                    first.run();
                    later(second::run);
                  }

                  static void again(int times, Runnable action) {
                    action.run();
                    again(times - 1, action);
                  }
                }

                class Pending implements TransactionSynchronization {
                  List<Runnable> actions;

                  Pending(Runnable first) { actions = List.of(first); }

                  void keep(Runnable action) { actions.add(action); }

                  public void afterCommit() { actions.forEach(Runnable::run); }
                }
                """));
  }

  @Test
  void should_name_a_failure_notice_that_the_advised_transaction_would_discard()
      throws IOException {
    List<DualWrite> found =
        assertMarkedLinesAreFound(
            Map.of(
                "Saga.java",
                """
                import org.springframework.transaction.annotation.Transactional;

                class Saga {
                  StockRepository repository;
                  KafkaTemplate<String, String> kafka;
                  Notices notices;

                  public void reserve(Stock stock) {
                    try {
                      store(stock);
                    } catch (RuntimeException e) {
                      notices.shared();
                    }
                  }

                  private void store(Stock stock) {
                    repository.save(stock);
                    kafka.send("stock", "reserved"); // publish-beside-write
                  }

                  @Transactional
                  public void release(Stock stock) {
                    try {
                      repository.save(stock);
                      kafka.send("stock", "released"); // publish-in-transaction
                    } catch (RuntimeException e) {
                      kafka.send("stock", "failed");
                      throw e;
                    }
                  }

                  public void count(Stock stock) {
                    try {
                      repository.save(stock);
                      kafka.send("stock", "counted"); // publish-beside-write
                    } catch (RuntimeException e) {
                      log.warn("Not counted");
                      notices.separate();
                    }
                  }
                }

                class Notices {
                  KafkaTemplate<String, String> kafka;

                  public void shared() { kafka.send("stock", "failed"); }

                  @Transactional(propagation = Propagation.REQUIRES_NEW)
                  public void separate() { kafka.send("stock", "failed"); }
                }
                """,
                "saga.py",
                """
                def reserve(stock):
                    try:
                        stock.save()
                        producer.send("stock", b"reserved") # publish-beside-write
                    except Exception:
                        producer.send("stock", b"failed")
                """));

    assertThat(found)
        .extracting(DualWrite::replacement)
        .satisfiesExactly(
            advice -> assertThat(advice).contains("notice of Saga.reserve (Saga.java:12)"),
            advice -> assertThat(advice).contains("notice of Saga.release (Saga.java:27)"),
            advice -> assertThat(advice).doesNotContain("notice"),
            advice -> assertThat(advice).contains("notice of reserve (saga.py:6)"));
  }

  @Test
  void should_warn_that_the_callback_of_a_send_will_run_in_the_transaction() throws Exception {
    var found =
        assertMarkedLinesAreFound(
            Map.of(
                "Orders.java",
                """
                import org.springframework.transaction.annotation.Transactional;

                class Orders {
                  OrderRepository repository;
                  KafkaTemplate<String, String> kafka;

                  @Transactional
                  public void place(Order order) {
                    repository.save(order);
                    kafka.send("orders", "placed") // publish-in-transaction
                        .whenComplete((sent, error) -> marks.sent(order));
                  }
                }
                """));

    assertThat(found.get(0).replacement())
        .contains("callback in Orders.place")
        .doesNotContain("failure notice");
  }
}
