package org.outboxconnect.spring.it.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.apicurio.registry.serde.avro.AvroKafkaDeserializer;
import io.apicurio.registry.serde.avro.AvroKafkaSerializer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** Apicurio's serializer registers the schema, and puts its ID into a binary header. */
@Tag("extended")
@SuppressWarnings({"unchecked", "try"})
class AvroRegistryIT {

  @Test
  void should_send_a_record_that_the_registry_decodes() {
    int port = FreePorts.next();
    Map<String, String> client =
        Map.of(
            "apicurio.registry.url",
            "http://127.0.0.1:%d/apis/registry/v2".formatted(port),
            "apicurio.registry.auto-register",
            "true");
    Map<String, Object> properties = Servers.newDatabase().properties();
    client.forEach(
        (key, value) -> properties.put("spring.kafka.producer.properties." + key, value));
    properties.put("spring.kafka.producer.value-serializer", AvroKafkaSerializer.class.getName());
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("outbox.relay.enabled", true);
    properties.put("outbox.kafka.topics", "avro");
    GenericRecord order =
        new GenericRecordBuilder(
                SchemaBuilder.record("Order").fields().requiredLong("total").endRecord())
            .set("total", 42L)
            .build();

    try (WorkFolder folder = WorkFolder.create();
        ChildProcess registry = startRegistry(folder, port);
        ConfigurableApplicationContext app =
            Servers.start(KafkaTemplateIT.Plain.class, properties);
        AvroKafkaDeserializer<GenericRecord> deserializer = new AvroKafkaDeserializer<>()) {
      Wait.require(
          "the registry",
          Duration.ofSeconds(90),
          () -> registry.logTail(50).contains("Listening on"));
      app.getBean(TransactionTemplate.class)
          .executeWithoutResult(
              status -> app.getBean(KafkaTemplate.class).send("avro", "o-1", order).join());

      ConsumerRecord<byte[], byte[]> record = KafkaTemplateIT.read("avro", 1).get(0);
      deserializer.configure(client, false);
      assertThat(record.headers())
          .extracting(header -> header.key())
          .contains("apicurio.value.globalId", "eventId");
      assertThat(deserializer.deserialize("avro", record.headers(), record.value()))
          .isEqualTo(order);
    }
  }

  private static ChildProcess startRegistry(WorkFolder folder, int port) {
    Path jar =
        Path.of("target/registry/apicurio-registry-app-2.3.1.Final-runner.jar").toAbsolutePath();
    List<String> command =
        JavaCommand.of(jar.toString(), "io.quarkus.runner.GeneratedMain")
            .option("-Dquarkus.http.host=127.0.0.1")
            .option("-Dquarkus.http.port=" + port)
            .arguments();
    return ChildProcess.start("registry", command, Map.of(), folder.path(), folder.log("registry"));
  }
}
