package org.outboxconnect.spring.it.operations;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Lazy;
import org.springframework.transaction.support.TransactionTemplate;

@Tag("extended")
@LatestBootOnly
@ExtendWith(OutputCaptureExtension.class)
class RelayReminderIT {

  private static final String REMINDER = "A DBA must run";

  @AggregateEvent(aggregate = "door")
  record Opened(@AggregateId long id) {}

  record Doors(Outbox outbox) {}

  static class Plain {}

  static class Publishing {
    @Bean
    @Lazy(false)
    Doors doors(Outbox outbox) {
      return new Doors(outbox);
    }
  }

  private static ConfigurableApplicationContext start(Class<?> configuration) {
    Map<String, Object> properties = Servers.newDatabase().properties();
    properties.put("spring.main.lazy-initialization", true);
    properties.put(
        "spring.autoconfigure.exclude",
        "org.springframework.boot.autoconfigure.orm.jpa.HibernateJpaAutoConfiguration,"
            + "org.springframework.boot.hibernate.autoconfigure.HibernateJpaAutoConfiguration");
    properties.put("spring.data.jpa.repositories.enabled", false);
    return Servers.start(configuration, properties);
  }

  @Test
  void should_not_ask_for_a_dba_until_the_service_writes_an_event(CapturedOutput log) {
    try (ConfigurableApplicationContext app = start(Plain.class)) {
      assertThat(log).doesNotContain(REMINDER);

      for (long id = 1; id <= 2; id++) {
        Opened event = new Opened(id);
        app.getBean(TransactionTemplate.class)
            .executeWithoutResult(status -> app.publishEvent(event));
      }
      assertThat(log).containsOnlyOnce(REMINDER);
    }
  }

  @Test
  void should_ask_for_a_dba_at_start_if_a_bean_has_the_outbox(CapturedOutput log) {
    start(Publishing.class).close();

    assertThat(log).containsOnlyOnce(REMINDER);
  }
}
