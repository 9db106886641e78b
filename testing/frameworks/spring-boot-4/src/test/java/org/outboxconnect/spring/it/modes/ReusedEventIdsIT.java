package org.outboxconnect.spring.it.modes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.spring.it.Servers;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.util.backoff.FixedBackOff;

/** An {@code @Idempotent} listener gets several records with one event ID. */
@Tag("extended")
@ExtendWith(OutputCaptureExtension.class)
class ReusedEventIdsIT {
  private static final String EXPLANATION =
      "a record with another key or event type has the same event ID";
  private static final Servers.Database DATABASE = Servers.newDatabase();
  private static Service service;

  private final String topic = Service.newTopic();
  private final List<Object> deadLetters = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void start() {
    service = new Service(Service.Empty.class, true, DATABASE.properties());
  }

  @AfterAll
  static void stop() {
    service.close();
  }

  @Test
  void should_fail_a_record_with_another_key_also_after_a_restart(CapturedOutput log) {
    Listener first = new Listener.Single().reading(topic);
    service.sendWithOneId(topic, "k1", "one", "k2", "two", "k3", "three", "k1", "one");
    MessageListenerContainer container =
        service.add(first, factory -> factory.setCommonErrorHandler(null));

    await().atMost(Duration.ofSeconds(30)).until(() -> log.getAll().contains(EXPLANATION));
    service.awaitOffset(first.group, topic, 1);
    container.stop();
    assertThat(log).doesNotContain("skipped as a duplicate");

    try (Service restarted = new Service(Service.Empty.class, true, DATABASE.properties())) {
      Listener second = new Listener.Single().reading(topic).inGroup(first.group);
      addWithDeadLetters(restarted, second);
      restarted.awaitOffset(first.group, topic, 4);

      assertThat(deadLetters).containsExactly("two", "three");
      assertThat(restarted.effects(first.id)).containsExactly("one");
      assertThat(restarted.effects(second.id)).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_fail_only_the_records_whose_key_differs(boolean isBatch) {
    Listener listener = (isBatch ? new Listener.Batch() : new Listener.Single()).reading(topic);
    service.sendWithOneId(topic, "k1", "one", "k2", "two", "k1", "other content", "k3", "three");

    addWithDeadLetters(service, listener);

    service.awaitOffset(listener.group, topic, 4);
    assertThat(deadLetters).containsExactly("two", "three");
    assertThat(service.effects(listener.id)).containsExactly("one");
  }

  private void addWithDeadLetters(Service target, Listener listener) {
    DefaultErrorHandler handler =
        new DefaultErrorHandler(
            (record, _) -> deadLetters.add(record.value()), new FixedBackOff(0, 1));
    target.add(listener, factory -> factory.setCommonErrorHandler(handler));
  }
}
