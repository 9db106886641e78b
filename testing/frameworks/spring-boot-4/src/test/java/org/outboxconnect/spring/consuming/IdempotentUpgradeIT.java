package org.outboxconnect.spring.consuming;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.spring.Idempotent;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Import;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.transaction.annotation.Transactional;

/** Foreign IDs that resemble a UUID, and of which releases up to 0.7.0 dropped digits. */
@Tag("extended")
@LatestBootOnly
class IdempotentUpgradeIT {

  private static final List<String> APPLIED = new CopyOnWriteArrayList<>();

  public static class Stock {
    @Idempotent
    @Transactional
    @KafkaListener(topics = "${test.topic}", groupId = "${test.topic}")
    public void on(String value) {
      APPLIED.add(value);
    }
  }

  @Import(Stock.class)
  static class Application {}

  @Test
  @SuppressWarnings("unchecked") // Boot's template
  void should_tell_similar_ids_apart_and_still_know_those_of_an_earlier_release() {
    Servers.Database database = Servers.newDatabase();
    Servers.broker().createTopic(database.name(), 1);
    Map<String, Object> properties = database.properties();
    properties.put("test.topic", database.name());
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    String old = "20270103-093000-0001-0002-0000000041";
    String asRecorded = UUID.fromString(old).toString(); // this leaves the row that 0.7.0 left
    String early = "20270104-093000-0001-0002-0000000042";
    String late = "20270104-103000-0001-0002-0000000042";
    String last = UUID.randomUUID().toString();

    try (ConfigurableApplicationContext app = Servers.start(Application.class, properties)) {
      KafkaTemplate<String, String> template = app.getBean(KafkaTemplate.class);
      for (String id : List.of(asRecorded, old, early, late, early, last)) {
        ProducerRecord<String, String> record = new ProducerRecord<>(database.name(), id);
        record.headers().add("eventId", id.getBytes(UTF_8));
        template.send(record).join();
      }
      await().atMost(Duration.ofMinutes(1)).until(() -> APPLIED.contains(last));
    }

    assertThat(APPLIED).containsExactly(asRecorded, early, late, last);
  }
}
