package org.outboxconnect.operations.internal.find;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.client.internal.event.Uuid7;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.WorkFolder;

/** Searches as a principal that may read only some topics. */
@Tag("extended")
class FindWithAclsIT {

  private static final String LOGIN =
      "org.apache.kafka.common.security.plain.PlainLoginModule required ";

  @Test
  void should_search_the_topics_that_it_may_read_and_name_the_others(@TempDir Path files)
      throws Exception {
    int port = FreePorts.next();
    try (WorkFolder folder = WorkFolder.create();
        KafkaBroker broker =
            KafkaBroker.builder()
                .setting(
                    "authorizer.class.name",
                    "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
                .setting("super.users", "User:ANONYMOUS")
                .detour(port, "127.0.0.1:" + port, null)
                .setting(
                    "listener.security.protocol.map",
                    "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,DETOUR:SASL_PLAINTEXT")
                .setting("listener.name.detour.sasl.enabled.mechanisms", "PLAIN")
                .setting("listener.name.detour.plain.sasl.jaas.config", LOGIN + "user_shop=secret;")
                .start(folder);
        Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()));
        Producer<String, String> producer =
            new KafkaProducer<>(
                Map.of("bootstrap.servers", broker.bootstrapServers()),
                new StringSerializer(),
                new StringSerializer())) {
      admin
          .createAcls(
              List.of(
                  allow("orders", AclOperation.READ),
                  allow("payments", AclOperation.DESCRIBE),
                  allow("orders-dlt", AclOperation.READ),
                  allow("orders-retry", AclOperation.DESCRIBE)))
          .all()
          .get();
      String id = Uuid7.SHARED.next().toString();
      for (String topic : List.of("orders", "payments")) {
        broker.createTopic(topic, 1);
        var record = new ProducerRecord<>(topic, "a", "value");
        record.headers().add("eventId", id.getBytes(UTF_8));
        producer.send(record).get();
      }
      Path config =
          Files.writeString(
              files.resolve("client.properties"),
              "security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.jaas.config=%susername=shop password=secret;\n"
                  .formatted(LOGIN));
      Ctl ctl =
          Ctl.PLAIN
              .with("OUTBOXCTL_BOOTSTRAP_SERVER", broker.detourServers())
              .with("OUTBOXCTL_COMMAND_CONFIG", config.toString());

      JsonNode byId = Found.find(ctl, 1, "--id", id);
      assertThat(byId.findValuesAsText("name")).containsExactly("orders");
      assertThat(byId.get("not_searched").toString())
          .contains("Topic payments could not be searched");
      assertThat(
              Found.find(ctl, 0, "--key", "a", "--topic", "orders").get("not_searched").toString())
          .contains("DescribeConfigs");

      for (String topic : List.of("orders-retry", "orders-dlt")) {
        broker.createTopic(topic, 1);
        var moved = new ProducerRecord<>(topic, "a", "value");
        moved
            .headers()
            .add("kafka_dlt-original-consumer-group", "stock".getBytes(UTF_8))
            .add("kafka_dlt-original-topic", "orders".getBytes(UTF_8))
            .add("kafka_dlt-original-partition", new byte[4])
            .add("kafka_dlt-original-offset", new byte[8]);
        producer.send(moved).get();
      }
      JsonNode failed = Found.find(ctl, 1, "--key", "a", "--topic", "orders");
      assertThat(Found.way(failed)).containsExactly("kafka delivered", "consumer dead_letter");
      assertThat(failed.get("not_searched").toString())
          .contains("Topic orders-retry could not be searched");
    }
  }

  private static AclBinding allow(String topic, AclOperation operation) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL),
        new AccessControlEntry("User:shop", "*", operation, AclPermissionType.ALLOW));
  }
}
