package org.outboxconnect.spring.consuming;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.outboxconnect.spring.Idempotent;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaHandler;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.annotation.RetryableTopic;
import org.springframework.kafka.listener.BatchListenerFailedException;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.transaction.annotation.Transactional;

/** Spring Kafka listeners of each kind. Each stores its effect before it can fail. */
class ExistingListeners implements Consumer<ConsumerRecord<String, String>> {
  static final Set<String> FAILED = ConcurrentHashMap.newKeySet();
  static final List<String> IN_BATCHES = new CopyOnWriteArrayList<>();

  private final JdbcTemplate jdbc;

  ExistingListeners(JdbcTemplate jdbc) {
    this.jdbc = jdbc;
  }

  private void store(String listener, Object value) {
    jdbc.update("INSERT INTO effect (listener, value) VALUES (?, ?)", listener, value.toString());
  }

  private static boolean failsOnce(String value) {
    return value.startsWith("fail") && FAILED.add(value);
  }

  private void reserve(String order) throws IOException {
    store("stock", order);
    if (failsOnce(order)) {
      throw new IOException("a checked exception");
    }
  }

  // sample: idempotent
  @Idempotent
  @Transactional
  @KafkaListener(topics = "orders", groupId = "stock")
  public void onOrder(String order) throws IOException {
    reserve(order);
  }

  // sample: end

  // sample: id
  @Idempotent(id = "#paymentId")
  @Transactional
  @KafkaListener(topics = "payments", groupId = "ledger")
  public void onPayment(String payment, @Header(KafkaHeaders.RECEIVED_KEY) String paymentId) {
    // sample: end
    store("ledger", payment);
  }

  // sample: batch
  @Idempotent
  @Transactional
  @KafkaListener(topics = "readings", groupId = "meters", batch = "true")
  public void onReadings(
      List<String> readings, @Header(KafkaHeaders.RECEIVED_KEY) List<String> meters) {
    // sample: end
    for (int i = 0; i < readings.size(); i++) {
      store("meters", meters.get(i) + readings.get(i));
      if (readings.get(i).equals("bad")) {
        IN_BATCHES.add(readings.get(i));
        throw new BatchListenerFailedException("always", i);
      }
    }
  }

  @Idempotent
  @Transactional
  @KafkaListener(
      topics = "readings",
      groupId = "translated",
      batch = "true",
      errorHandler = "toIndex")
  public void onReadingsWithErrorHandler(List<String> readings) {
    readings.forEach(reading -> store("translated", reading));
    if (readings.contains("bad")) {
      throw new IllegalArgumentException("" + readings.indexOf("bad"));
    }
  }

  @Idempotent
  @Transactional
  @KafkaListener(topics = "acknowledged", groupId = "manual", containerFactory = "immediate")
  public void onAcknowledged(String value, Acknowledgment acknowledgment) {
    store("manual", value);
    if (value.equals("fail-nack") && failsOnce(value)) {
      acknowledgment.nack(Duration.ZERO);
      return;
    }
    acknowledgment.acknowledge();
    if (failsOnce(value)) {
      jdbc.update("INSERT INTO checked_at_commit VALUES (1), (1)");
    }
  }

  @Override
  @Idempotent
  @Transactional
  @RetryableTopic(attempts = "2", retryTopicSuffix = "-again")
  @KafkaListener(topics = "retried", groupId = "retrying")
  public void accept(ConsumerRecord<String, String> record) {
    store("retrying", record.value() + " from " + record.topic());
    if (failsOnce(record.value())) {
      throw new IllegalStateException("once");
    }
  }

  @KafkaListener(topics = "orders", groupId = "audit")
  static class Handlers implements Consumer<String> {
    private final JdbcTemplate jdbc;

    Handlers(JdbcTemplate jdbc) {
      this.jdbc = jdbc;
    }

    @Override
    @Idempotent
    @Transactional
    @KafkaHandler
    public void accept(String order) {
      jdbc.update("INSERT INTO effect (listener, value) VALUES ('audit', ?)", order);
    }
  }
}
