package org.outboxconnect.scan.internal;

import java.io.IOException;
import java.util.Map;
import org.junit.jupiter.api.Test;

class AnalysisTest extends MarkedSources {

  @Test
  void should_report_a_transaction_only_if_it_may_change_data() throws IOException {
    assertMarkedLinesAreFound(
        Map.of(
            "Loans.java",
            """
            @Transactional
            class Loans {
              LoanRepository repository;
              KafkaTemplate<String, Loan> kafka;
              EntityManager em;

              public void resend() {
                repository.findAll().forEach(kafka::send);
              }

              public void resendOverdue() {
                AtomicInteger sent = new AtomicInteger();
                for (Loan loan : em.createQuery("from Loan").setMaxResults(5).getResultList()) {
                  Reminder reminder = new Reminder();
                  reminder.setDue(loan.getDue());
                  kafka.send("reminders", reminder);
                  sent.incrementAndGet();
                }
                log.info("Sent {}", sent);
              }

              public void purge() {
                repository.deleteAll();
                resend(); // publish-in-transaction
              }

              public void extend(long id) {
                Loan loan = repository.findById(id);
                loan.extend();
                kafka.send("loans", loan); // publish-in-transaction
              }

              public void close(Loan loan) {
                closeAndTell(loan); // publish-in-transaction
              }

              private void closeAndTell(Loan loan) {
                loan.setClosed(true);
                kafka.send("loans", loan);
              }

              public void expire() {
                kafka.send("expired", repository.expireOverdue()); // publish-in-transaction
              }
            }

            @Entity
            class Loan {
              void extend() {
                due = due.plusDays(7);
              }
            }
            """,
            "loans.py",
            """
            def resend():
                with transaction.atomic():
                    for loan in Loan.objects.all():
                        producer.send("loans", loan.id)

            def extend(loan):
                with transaction.atomic():
                    loan.days += 7
                    producer.send("loans", loan.id)  # publish-in-transaction
            """));
  }

  @Test
  void should_pair_only_java_calls_on_one_path() throws IOException {
    assertMarkedLinesAreFound(
        Map.of(
            "Loans.java",
            """
            class Loans {
              LoanRepository repository;
              KafkaTemplate<String, Loan> kafka;

              void either(Loan loan) {
                if (now) repository.save(loan); else kafka.send("later", loan);
              }

              @Transactional
              void eitherInTransaction(Loan loan) {
                either(loan);
              }

              void twice(Loan loan) {
                either(loan); // publish-beside-write
                repository.delete(loan);
              }

              Object choose(Loan loan) {
                return now ? repository.save(loan) : kafka.send("later", loan);
              }

              void leaveEarly(Loan loan) {
                if (busy) {
                  if (loan.isNew()) {
                    kafka.send("later", loan);
                    return;
                  }
                }
                repository.save(loan);
              }

              void cases(Loan loan) {
                switch (mode) {
                  case 1 -> repository.save(loan);
                  default -> kafka.send("later", loan);
                }
              }

              void fallThrough(Loan loan) {
                switch (mode) {
                  case 1:
                    kafka.send("later", loan);
                    break;
                  case 2:
                    repository.save(loan);
                  default:
                    kafka.send("loans", loan); // publish-beside-write
                }
              }

              void handle(Loan loan) {
                try {
                  repository.save(loan);
                } catch (RuntimeException failure) {
                  kafka.send("rejected", loan);
                }
              }

              void always(Loan loan) {
                try {
                  if (now) {
                    repository.save(loan);
                    return;
                  }
                } finally {
                  kafka.send("loans", loan); // publish-beside-write
                }
              }

              void returnFromLambda(List<Loan> loans) {
                loans.forEach(loan -> {
                  if (now) {
                    repository.save(loan);
                    return;
                  }
                });
                kafka.send("loans", "saved"); // publish-beside-write
              }

              void inCondition(Loan loan) {
                if (repository.update(loan) == 0) {
                  return;
                }
                kafka.send("loans", loan); // publish-beside-write
              }
            }
            """));
  }

  @Test
  void should_pair_only_calls_on_one_path_in_other_languages() throws IOException {
    assertMarkedLinesAreFound(
        Map.of(
            "loans.py",
            """
            def either(loan):
                if loan.now:
                    loan.save()
                elif loan.soon:
                    producer.send("soon", loan)
                else:
                    producer.send("later", loan)

            def leave_early(loan):
                if loan.busy:
                    producer.send("later", loan)
                    return
                loan.save()

            def separate_tests(loan):
                if loan.changed:
                    loan.save()
                if loan.public:
                    producer.send("loans", loan)  # publish-beside-write

            def in_condition(loan):
                if not (
                    loan.save()
                ):
                    return
                producer.send("loans", loan)  # publish-beside-write

            def handle(loan):
                try:
                    loan.save()
                except ValueError:
                    producer.send("rejected", loan)
                else:
                    producer.send("loans", loan)  # publish-beside-write
            """,
            "loans.ts",
            """
            async function either(loan) {
              if (loan.now) {
                await repository.save(loan);
              } else {
                await producer.send(loan);
              }
            }

            async function fallThrough(loan) {
              switch (loan.mode) {
                case 1:
                  await producer.send(loan);
                  break;
                case 2:
                  await repository.save(loan);
                default:
                  await producer.send(loan); // publish-beside-write
              }
            }
            """,
            "Loans.kt",
            """
            fun either(loan: Loan) {
                when (loan.mode) {
                    1 -> repository.save(loan)
                    else -> producer.send(loan)
                }
            }
            """,
            "loans.go",
            """
            func Either(loan Loan) {
              switch loan.Mode {
              case 1:
                repo.Save(loan)
              default:
                producer.Send(loan)
              }
            }

            func Both(loan Loan) error {
              if err := repo.Save(loan); err != nil {
                return err
              }
              return producer.Send(loan) // publish-beside-write
            }
            """));
  }

  @Test
  void should_tell_a_messaging_session_from_a_database_session() throws IOException {
    assertMarkedLinesAreFound(
        Map.of(
            "Sender.java",
            """
            import jakarta.jms.*;

            class Sender {
              void send(Session session, String text) {
                MessageProducer producer = session.createProducer(session.createQueue("loans"));
                producer.send(session.createTextMessage(text));
                session.commit();
              }
            }
            """,
            "Archive.java",
            """
            import jakarta.jms.*;
            import org.hibernate.Session;

            class Archive {
              void add(Session session, MessageProducer producer, Loan loan) {
                session.merge(loan);
                producer.send(loan); // publish-beside-write
              }

              void note(NoteRepository repository, MessageProducer producer, Loan loan) {
                repository.createMessage(loan);
                producer.send(loan); // publish-beside-write
              }
            }
            """,
            "sender.py",
            """
            def send(session, text):
                producer = session.create_producer("loans")
                producer.send(text)
            """));
  }

  @Test
  void should_see_a_publish_despite_an_unrelated_function_of_its_name() throws IOException {
    assertMarkedLinesAreFound(
        Map.of(
            "doubles.py",
            """
            class NullProducer:
                def produce(self, topic):
                    print(topic)

                def send_batch(self, topic):
                    print(topic)

            class Factory:
                def produce(self, part):
                    part.save()

            class Article:
                def publish(self):
                    self.date = now()
            """,
            "loans.py",
            """
            def lend(loan, producer, client):
                loan.save()
                producer.produce("loans")  # publish-beside-write
                producer.send_batch("loans")  # publish-beside-write
                client.produce("loans")  # publish-beside-write

            def release(article, factory):
                article.publish()
                factory.produce(article)
                produce(article)
                article.save()
            """,
            "Loans.java",
            """
            class SilentProducer extends KafkaProducer<String, Loan> {
              void send(Loan loan) {
                log.info("dropped");
              }
            }

            class Loans {
              void lend(LoanRepository repository, KafkaProducer<String, Loan> client, Loan loan) {
                repository.save(loan);
                client.send(loan); // publish-beside-write
              }
            }
            """));
  }

  @Test
  void should_not_take_a_call_for_a_write_because_of_another_functions_name() throws IOException {
    assertMarkedLinesAreFound(
        Map.of(
            "reports.py",
                """
                def download_file(report):
                    report.save()

                class Importer:
                    def fetch_all(self, report):
                        report.save()
                """,
            "jobs.py",
                """
                from storage import download_file

                def announce(s3):
                    s3.download_file("report")
                    s3.fetch_all()
                    download_file("report")
                    producer.send("reports", "ready")
                """,
            "views.py",
                """
                from reports import download_file

                def announce(report):
                    download_file(report)
                    producer.send("reports", "ready")  # publish-beside-write
                """,
            "Reports.java",
                """
                class Reports {
                  Drafts drafts;
                  KafkaTemplate<String, String> kafka;

                  void announce(Report report) {
                    drafts.save(report);
                    keep("name");
                    kafka.send("reports", "ready");
                  }

                  void keep(String name) { log.info(name); }

                  void keep(Report report, ReportRepository repository) { repository.save(report); }
                }

                class Drafts {
                  void save(Report report) { recent.add(report); }
                }
                """));
  }
}
