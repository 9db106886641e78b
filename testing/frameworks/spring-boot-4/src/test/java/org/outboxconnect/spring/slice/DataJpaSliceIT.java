package org.outboxconnect.spring.slice;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.test.spring.AutoConfigureOutboxTester;
import org.outboxconnect.test.spring.OutboxTester;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationPackage;
import org.springframework.boot.data.jpa.test.autoconfigure.DataJpaTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;
import org.springframework.test.context.transaction.TestTransaction;

/** Only Spring Boot 4 compiles it, because the annotation has another package in Boot 3. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
@DataJpaTest(
    properties = {
      "spring.test.database.replace=none",
      "spring.flyway.enabled=false",
      "spring.liquibase.enabled=false",
      "outbox.migrations.schema=outbox_connect"
    })
@AutoConfigureOutboxTester
@DirtiesContext
class DataJpaSliceIT {

  @SpringBootConfiguration
  @AutoConfigurationPackage
  static class Application {}

  @AggregateEvent(aggregate = "order")
  record OrderPlaced(@AggregateId String orderId) {}

  @Autowired Outbox outbox;
  @Autowired OutboxTester tester;

  @DynamicPropertySource
  static void database(DynamicPropertyRegistry registry) {
    Servers.newDatabase().properties().forEach((name, value) -> registry.add(name, () -> value));
  }

  @Test
  void should_record_committed_events_without_a_warning(CapturedOutput log) {
    // sample: slice
    outbox.publish(new OrderPlaced("o-42"));
    TestTransaction.flagForCommit();
    TestTransaction.end();

    assertThat(tester.committed(OrderPlaced.class)).containsExactly(new OrderPlaced("o-42"));
    // sample: end
    assertThat(log.getAll())
        .contains("Migrated the outbox")
        .doesNotContain("The starter has no properties");
  }
}
