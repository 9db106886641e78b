package org.outboxconnect.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Test;

class OutboxProducerTest {
  private record Failing(Error error, AtomicBoolean canCommit) implements CurrentTransaction {
    @Override
    public String id() {
      return "1";
    }

    @Override
    public void append(OutboxEvent event) {
      throw error;
    }

    @Override
    public void preventCommit() {
      canCommit.set(false);
    }
  }

  /** A real overflow can leave a class of this JVM uninitialized. */
  @Test
  void should_prevent_the_commit_when_the_write_fails_with_an_error() {
    for (Error error : List.of(new StackOverflowError(), new OutOfMemoryError())) {
      Failing transaction = new Failing(error, new AtomicBoolean(true));
      try (var producer =
          new OutboxProducer<>(
              Map.of(), new StringSerializer(), new StringSerializer(), transaction)) {
        assertThatThrownBy(() -> producer.send(new ProducerRecord<>("orders", "a", "b")).get())
            .hasStackTraceContaining(error.getClass().getName());
      }

      assertThat(transaction.canCommit).isFalse();
    }
  }

  @Test
  void should_prevent_the_commit_when_the_producer_is_closed() {
    Failing transaction = new Failing(new AssertionError("written"), new AtomicBoolean(true));
    var producer =
        new OutboxProducer<>(Map.of(), new StringSerializer(), new StringSerializer(), transaction);
    producer.close();

    assertThatThrownBy(() -> producer.send(new ProducerRecord<>("orders", "a", "b")).get())
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("the producer is closed");
    assertThat(transaction.canCommit).isFalse();
  }

  @Test
  void should_prevent_the_commit_when_a_header_cannot_be_stored() {
    assertRefused("a\0b", new byte[] {1}, "NUL in a header's name");
    assertRefused("eventId", new byte[] {(byte) 0xFF}, "not text in UTF-8");
  }

  private static void assertRefused(String header, byte[] value, String problem) {
    Failing transaction = new Failing(new AssertionError("written"), new AtomicBoolean(true));
    ProducerRecord<String, String> record = new ProducerRecord<>("orders", "a", "b");
    record.headers().add(header, value);
    Map<String, ?> settings = Map.of(OutboxProducer.KEEP_EVENT_ID_CONFIG, true);

    try (var producer =
        new OutboxProducer<>(
            settings, new StringSerializer(), new StringSerializer(), transaction)) {
      assertThatThrownBy(producer.send(record)::get).hasMessageContaining(problem);
    }
    assertThat(transaction.canCommit).isFalse();
  }
}
