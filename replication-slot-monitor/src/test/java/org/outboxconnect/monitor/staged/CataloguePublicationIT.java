package org.outboxconnect.monitor.staged;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.outboxconnect.diagnosis.Consumer;
import org.outboxconnect.diagnosis.Consumer.Manner;
import org.outboxconnect.diagnosis.Sql;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.stack.process.Wait;

/** The publication doesn't publish what it should. */
@OnServers
class CataloguePublicationIT extends CatalogueServer {

  private static final String MAKE =
      "CREATE PUBLICATION outbox FOR TABLE outbox WITH (publish = 'insert')";
  private static final Duration GENEROUS = Duration.ofSeconds(30);

  @Test
  @Catalogue(
      verdict = Verdict.PUBLICATION_WRONG,
      severity = Severity.CRITICAL,
      cause = "does not contain the outbox")
  void should_find_the_publication_without_the_outbox() throws Exception {
    wrongPublication(
        "DROP PUBLICATION outbox", "CREATE PUBLICATION outbox WITH (publish = 'insert')");
  }

  @Test
  @Catalogue(
      verdict = Verdict.PUBLICATION_WRONG,
      severity = Severity.CRITICAL,
      cause = "does not exist")
  void should_find_the_publication_missing() throws Exception {
    wrongPublication("DROP PUBLICATION outbox");
  }

  @Test
  @Catalogue(
      verdict = Verdict.PUBLICATION_WRONG,
      severity = Severity.CRITICAL,
      cause = "does not publish inserts")
  void should_find_the_publication_without_inserts() throws Exception {
    wrongPublication("ALTER PUBLICATION outbox SET (publish = 'update')");
  }

  private void wrongPublication(String... lines) throws Exception {
    try {
      Course course = course();
      Sql.run(server, lines);
      course.until();
    } finally {
      Sql.run(server, "DROP PUBLICATION IF EXISTS outbox", MAKE);
    }
    assertThat(stage.look(SLOT).judgement(Verdict.PUBLICATION_WRONG)).isEmpty();
  }

  @Test
  @Catalogue(
      verdict = Verdict.NO_CONSUMER,
      severity = Severity.WARNING,
      cause = "is connected to the slot",
      held = "PT5M")
  void should_warn_when_no_consumer_gets_past_a_place_without_publication() throws Exception {
    assumeTrue(major < 18, "a missing publication is skipped from PostgreSQL 18 on");
    Sql.run(server, "DROP PUBLICATION outbox", "INSERT INTO outbox DEFAULT VALUES", MAKE);
    Course course = course();
    othersWriteMuch();
    course.until(() -> {
      othersWrite();
      requireRefusal();
    });
  }

  /** Confirming a keepalive that precedes the failure would move the slot, which counts as use. */
  private void requireRefusal() throws SQLException {
    try (Consumer consumer = Consumer.of(server, Manner.TAKES)) {
      Wait.require("the consumer's end", GENEROUS, () -> consumer.failure() != null);
      assertThat(consumer.failure()).hasMessageContaining("does not exist");
    }
    Wait.require(
        "the slot to be free",
        GENEROUS,
        () -> Sql.ask(own(), "SELECT active FROM pg_replication_slots").equals("f"));
  }
}
