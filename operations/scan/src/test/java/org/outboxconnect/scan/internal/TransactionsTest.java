package org.outboxconnect.scan.internal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class TransactionsTest extends MarkedSources {

  private static final String LISTENERS =
      """
      interface LoanEvent {}
      record Lent(long id) implements LoanEvent {}
      record Returned(long id) implements LoanEvent {}
      record Viewed(long id) {}
      record Fined(long id) {}

      class Forwarder {
        KafkaTemplate<String, Object> kafka;

        @TransactionalEventListener
        void afterwards(LoanEvent event) { kafka.send("loans", event); }

        @EventListener(Fined.class)
        void atOnce() { kafka.send("fines", "new"); }

        @EventListener
        void count(Viewed event) { views.increment(); }
      }
      """;

  @Test
  void should_follow_an_event_to_the_listeners_of_its_type() throws IOException {
    List<DualWrite> found =
        assertMarkedLinesAreFound(
            Map.of(
                "loans/src/Forwarder.java", LISTENERS,
                "loans/src/Loans.java",
                    """
                    @Transactional
                    class Loans {
                      LoanRepository repository;
                      ApplicationEventPublisher publisher;
                      Events events;

                      public void lend(Loan loan) {
                        repository.save(loan);
                        publisher.publishEvent(new Lent(1)); // publish-after-commit
                        publisher.publishEvent(new Viewed(1));
                        events.raise(Fined.of(1)); // publish-in-transaction
                        var viewed = new Viewed(1);
                        events.raise(viewed);
                        events.raise(events.returned()); // publish-after-commit
                        loan.events().forEach(publisher::publishEvent); // publish-after-commit
                      }

                      public void takeBack(Loan loan) {
                        loan.close(); // publish-after-commit
                      }

                      public void remind() {
                        events.raise(new Lent(1));
                      }
                    }

                    class Events {
                      void raise(Object event) { publisher.publishEvent(event); }

                      Returned returned() { return new Returned(1); }
                    }

                    @Entity
                    class Loan extends AbstractAggregateRoot<Loan> {
                      void close() {
                        closed = true;
                        registerEvent(new Returned(id));
                      }
                    }
                    """,
                "loans/src/Desk.kt",
                    """
                    fun fine(loan: Loan) {
                        repository.save(loan)
                        publisher.publishEvent(Viewed(1))
                        publisher.publishEvent(Fined(1)) // publish-beside-write
                    }
                    """,
                "shop/src/Shop.java",
                    """
                    record Fined(long id) {}

                    class Shop {
                      void sell(ItemRepository repository, Object event) {
                        repository.deleteAll();
                        publisher.publishEvent(new Fined(1));
                        publisher.publishEvent(event);
                      }
                    }
                    """));

    assertThat(found)
        .extracting(DualWrite::transaction, DualWrite::confidence)
        .containsExactly(
            tuple(null, "candidate"),
            tuple("Loans.lend", "finding"),
            tuple("Loans.lend", "finding"),
            tuple("Loans.lend", "finding"),
            tuple("Loans.lend", "candidate"),
            tuple("Loans.takeBack", "finding"));
    assertThat(found.get(1).reason())
        .contains("Forwarder.afterwards (loans/src/Forwarder.java:11)");
  }

  @Test
  void should_name_a_callers_transaction_only_if_every_path_has_one() throws IOException {
    List<DualWrite> found =
        assertMarkedLinesAreFound(
            Map.of(
                "Loans.java",
                """
                class Loans {
                  LoanRepository repository;
                  KafkaTemplate<String, Loan> kafka;

                  @Transactional
                  public void lend(Loan loan) {
                    always(loan);
                    sometimes(loan);
                  }

                  public void hurry(Loan loan) {
                    sometimes(loan);
                  }

                  private void always(Loan loan) {
                    repository.save(loan);
                    kafka.send("loans", loan); // publish-in-transaction
                  }

                  private void sometimes(Loan loan) {
                    repository.save(loan);
                    kafka.send("loans", loan); // publish-beside-write
                  }
                }
                """));

    assertThat(found).extracting(DualWrite::transaction).containsExactly("Loans.lend", null);
  }

  static Stream<Map.Entry<String, String>> configurations() {
    return Stream.of(
        Map.entry(
            "application.properties",
            "outbox.kafka.topics=loans, ${app.topic},fines-.*\napp.topic=cards\n"),
        Map.entry(
            "application.properties",
            "outbox.kafka.topics[0]=loans\noutbox.kafka.topics[1]=cards\noutbox.kafka.topics[2]=fines-.*\napp.topic=${TOPIC:cards}\n"),
        Map.entry(
            "application.yml",
            "version: @project.version@\napp.topic: cards\noutbox:\n  kafka:\n    topics: [loans, cards, fines-.*]\n---\noutbox.kafka.topics: other\n"));
  }

  @ParameterizedTest
  @MethodSource("configurations")
  void should_accept_a_listed_topic_only_inside_a_transaction(
      Map.Entry<String, String> configuration) throws IOException {
    assertMarkedLinesAreFound(
        Map.of(
            "loans/src/resources/" + configuration.getKey(),
            configuration.getValue(),
            "loans/pom.xml",
            "<artifactId>outbox-spring-boot-starter</artifactId>",
            "loans/src/Loans.java",
            """
            class Loans {
              static final String FINES = "fines-";
              @Value("${app.topic}") String cards;
              LoanRepository repository;
              KafkaTemplate<String, Loan> kafka;
              KafkaProducer<String, Loan> own;

              @Transactional
              public void lend(Loan loan, String any) {
                repository.save(loan);
                kafka.send("loans", loan);
                kafka.send(cards, loan);
                kafka.send(new ProducerRecord<>(Loans.FINES + "eu", loan));
                send(loan, "loans");
                publisher.publishEvent(new Lent());
                send(loan, "other"); // publish-in-transaction
                kafka.send(FINES + "dlt", loan); // publish-in-transaction
                kafka.send(any, loan); // publish-in-transaction
                own.send(new ProducerRecord<>("loans", loan)); // publish-in-transaction
                later(loan); // publish-in-transaction
                publisher.publishEvent(new Returned()); // publish-after-commit
              }

              public void hurry(Loan loan) {
                repository.save(loan);
                kafka.send("loans", loan); // publish-beside-write
              }

              private void send(Loan loan, String topic) { kafka.send(topic, loan); }

              @Async
              void later(Loan loan) { kafka.send("loans", loan); }

              @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
              void on(Lent event) { kafka.send("loans", event); }

              @TransactionalEventListener
              void on(Returned event) { kafka.send("loans", event); }
            }
            """,
            "shop/src/resources/application.yml",
            "outbox: [malformed",
            "shop/src/Shop.java",
            """
            class Shop {
              @Transactional
              public void sell(ItemRepository repository, KafkaTemplate<String, Item> kafka) {
                repository.deleteAll();
                kafka.send("loans", null); // publish-in-transaction
              }
            }
            """));
  }

  @Test
  void should_report_a_listed_topic_whose_transaction_or_starter_is_missing() throws IOException {
    Map<String, String> sources =
        new HashMap<>(
            Map.of(
                "application.properties", "outbox.kafka.topics=loans",
                "build.gradle", "implementation libs.outbox.spring.boot.starter",
                "Loans.java",
                    """
                    import org.springframework.transaction.annotation.Transactional;

                    class Loans {
                      LoanRepository repository;
                      KafkaTemplate<String, Loan> kafka;

                      public void lend(Loan loan) {
                        doLend(loan);
                      }

                      @Transactional
                      private void doLend(Loan loan) {
                        repository.save(loan);
                        kafka.send("loans", loan); // publish-beside-write
                      }

                      @Transactional(propagation = Propagation.SUPPORTS)
                      public void renew(Loan loan) {
                        repository.save(loan);
                        kafka.send("loans", loan); // publish-beside-write
                      }

                      @Transactional
                      public void close(Loan loan) {
                        repository.save(loan);
                        kafka.send("loans", loan); // safe
                      }
                    }
                    """));

    assertThat(assertMarkedLinesAreFound(sources).get(0).replacement())
        .contains("around Loans.lend");

    sources.put("build.gradle", "");
    sources.compute("Loans.java", (name, text) -> text.replace("safe", "publish-in-transaction"));
    assertMarkedLinesAreFound(sources);
  }

  @Test
  void should_keep_a_suppression_in_the_listener() throws IOException {
    assertMarkedLinesAreFound(
        Map.of(
            "Forwarder.java",
            LISTENERS.replace("event); }", "event); } // outboxctl:ignore"),
            "Loans.java",
            """
            class Loans {
              void lend(LoanRepository repository, Loan loan) {
                repository.save(loan);
                publisher.publishEvent(new Lent(1));
                publisher.publishEvent(new Fined(1)); // publish-beside-write
              }
            }
            """));
  }
}
