package org.outboxconnect.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.internal.ConsumedIds;
import org.outboxconnect.schema.SchemaScripts;

@Tag("ci")
@SuppressWarnings("FutureReturnValueIgnored")
class OutboxProducerIT {
  @RegisterExtension static final OutboxDatabase database = OutboxDatabase.named("producer");
  @RegisterExtension static final TestDatabase released = TestDatabase.named("producer_v14");

  private final Map<String, Object> settings =
      Map.of(
          "key.serializer",
          LongSerializer.class,
          "value.serializer",
          StringSerializer.class.getName());
  private final OutboxWriter writer = OutboxWriter.builder().mode(OutboxMode.RETAINED).build();

  @BeforeEach
  void allowTopic() throws SQLException {
    database.execute(
        "SET outbox.marking = on; TRUNCATE outbox; SELECT outbox_allow_topics('{orders}')");
  }

  private Producer<Long, String> producerOn(Connection connection) {
    return new OutboxProducer<>(settings, CurrentTransaction.jdbc(writer, () -> connection));
  }

  @Test
  void should_complete_at_the_insert_and_order_records_by_key_or_transaction() throws Exception {
    try (Connection connection = database.begin()) {
      // sample: create
      Producer<Long, String> producer =
          new OutboxProducer<>(settings, CurrentTransaction.jdbc(writer, () -> connection));

      producer.send(new ProducerRecord<>("orders", 42L, "placed"));
      connection.commit();
      // sample: end

      List<RecordMetadata> reported = new ArrayList<>();
      RecordMetadata metadata =
          producer
              .send(
                  new ProducerRecord<>("orders", 2, null, "a"), (done, error) -> reported.add(done))
              .get();
      producer.send(new ProducerRecord<>("orders", "b"));

      assertThat(reported)
          .containsExactly(metadata)
          .extracting(RecordMetadata::partition)
          .containsExactly(2);
      assertThat(metadata.hasOffset()).isFalse();
      assertThat(database.query("SELECT aggregate_type || ' ' || aggregate_id FROM outbox"))
          .containsExactly("__topic.orders 0x000000000000002a");
      connection.commit();
      assertThat(database.value("SELECT count(DISTINCT aggregate_id) FROM outbox")).isEqualTo("2");
    }
  }

  @Test
  void should_not_commit_after_an_ignored_failure() throws Exception {
    for (ProducerRecord<Long, String> failing :
        List.of(
            new ProducerRecord<Long, String>("orders", "x".repeat(900_000)),
            new ProducerRecord<Long, String>("unlisted", "x"))) {
      try (Connection connection = database.begin()) {
        producerOn(connection).send(new ProducerRecord<>("orders", "first"));

        assertThatThrownBy(producerOn(connection).send(failing)::get)
            .hasCauseInstanceOf(KafkaException.class);

        assertThatThrownBy(connection::commit).isInstanceOf(SQLException.class);
      }
    }
    assertThat(database.query("SELECT id FROM outbox")).isEmpty();
  }

  @Test
  void should_roll_back_when_a_send_fails_on_the_connection_of_a_handler() throws Exception {
    assertFailedSendRollsBack(connection -> HandlerConnection.of(connection, "apply a message"));
  }

  @Test
  void should_roll_back_when_a_send_fails_and_the_pool_refuses_to_abort() throws Exception {
    assertFailedSendRollsBack(connection -> refusing(connection, "abort"));
  }

  @Test
  void should_say_not_to_commit_when_the_pool_refuses_both_rollback_and_abort() throws Exception {
    try (Connection connection = database.begin()) {
      assertThat(SqlRefusal.rollBack(refusing(connection, "rollback|abort")))
          .contains("could not be rolled back", "do not commit it");
    }
  }

  /** The writer refuses the second record itself, so the server does not abort the transaction. */
  private void assertFailedSendRollsBack(UnaryOperator<Connection> wrapper) throws Exception {
    try (Connection connection = database.begin()) {
      Producer<Long, String> producer = producerOn(wrapper.apply(connection));
      producer.send(new ProducerRecord<>("orders", 1L, "first")).get();

      assertThatThrownBy(producer.send(new ProducerRecord<>("not a topic", 1L, "second"))::get)
          .hasMessageContaining("invalid or reserved by Kafka");

      connection.commit();
    }
    assertThat(database.query("SELECT id FROM outbox")).isEmpty();
  }

  /** A pool's connection that hides the driver's, and refuses the methods that match. */
  private static Connection refusing(Connection connection, String methods) {
    InvocationHandler pool =
        (proxy, method, arguments) -> {
          if (method.getName().matches(methods)) {
            throw new SQLException("The pool refuses " + method.getName());
          }
          return method.getName().equals("unwrap") && arguments[0] == Connection.class
              ? proxy
              : method.invoke(connection, arguments);
        };
    return (Connection)
        Proxy.newProxyInstance(
            OutboxProducerIT.class.getClassLoader(), new Class<?>[] {Connection.class}, pool);
  }

  @Test
  void should_drop_the_identity_of_a_forwarded_record() throws Exception {
    ProducerRecord<Long, String> record = new ProducerRecord<>("orders", "x");
    List.of("id", "eventId", "outboxReplayId", "outboxReplayFor", "eventType")
        .forEach(name -> record.headers().add(name, "old".getBytes(UTF_8)));
    ConsumedIds.set(Map.of("eventId", "old"));
    try (Connection connection = database.begin()) {
      producerOn(connection).send(record).get();
      connection.commit();
    }

    assertThat(database.value("SELECT payload -> 'headers' FROM outbox"))
        .isEqualTo("[[\"eventType\", \"b2xk\"]]");
  }

  @Test
  void should_refuse_a_released_schema_whose_relay_would_stop() throws Exception {
    for (SchemaScripts.Script script : SchemaScripts.OUTBOX.scripts().subList(0, 14)) {
      released.execute(script.text());
    }
    released.execute("SELECT outbox_allow_binary()");

    try (Connection connection = released.begin()) {
      assertThatThrownBy(producerOn(connection).send(new ProducerRecord<>("orders", "x"))::get)
          .hasMessageContaining("schema is too old");
    }
  }
}
