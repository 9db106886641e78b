package org.outboxconnect.spring.it.modes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.spring.it.Servers;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.kafka.listener.DeadLetterPublishingRecoverer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.MessageListenerContainer;
import org.springframework.util.backoff.FixedBackOff;

/** What {@code outboxctl find} says about the records of an {@code @Idempotent} listener. */
@Tag("extended")
class FindIdempotentIT {
  private final Servers.Database database = Servers.newDatabase();

  @Test
  @SuppressWarnings("unchecked")
  void should_find_applied_dead_and_unread_records() throws Exception {
    String topic = Service.newTopic();
    Servers.broker().createTopic(topic + "-dlt", 1);
    Listener listener = new Listener.Single().reading(topic);
    try (Service service = new Service(Service.Empty.class, true, database.properties())) {
      KafkaTemplate<String, String> template = service.context.getBean(KafkaTemplate.class);
      service.send(topic, List.of("a", "c"));
      template.send(topic, "key", "without an ID").join();
      var replayed = new ProducerRecord<>(topic, "key", "a");
      replayed
          .headers()
          .add("eventId", idOf("a").getBytes(UTF_8))
          .add("outboxReplayId", UUID.randomUUID().toString().getBytes(UTF_8))
          .add("outboxReplayFor", listener.group.getBytes(UTF_8));
      template.send(replayed).join();
      MessageListenerContainer container =
          service.add(
              listener,
              factory ->
                  factory.setCommonErrorHandler(
                      new DefaultErrorHandler(
                          new DeadLetterPublishingRecoverer(template), new FixedBackOff(0, 0))));
      service.awaitOffset(listener.group, topic, 4);
      container.stop();
      service.send(topic, List.of("unread"));
      assertThat(service.effects(listener.id)).containsExactly("a", "without an ID", "a");
    }

    assertThat(consumerLines(1, "--key", "key", "--topic", topic))
        .satisfiesExactly(
            line -> assertThat(line).endsWith("applied"),
            line -> assertThat(line).containsPattern("applied +replay"),
            line -> assertThat(line).containsPattern("dead letter +in topic " + topic + "-dlt"),
            line -> assertThat(line).endsWith("applied"),
            line -> assertThat(line).contains("not reached"))
        .allMatch(line -> line.contains(listener.group));
    assertThat(consumerLines(0, "--id", idOf("a"), "--topic", topic))
        .hasSize(2)
        .allMatch(line -> line.contains("applied"));
  }

  @Test
  @SuppressWarnings("unchecked")
  void should_not_report_a_dead_letter_whose_event_a_replay_has_applied() throws Exception {
    String topic = Service.newTopic();
    Servers.broker().createTopic(topic + "-dlt", 1);
    Listener listener = new Listener.Single().reading(topic);
    try (Service service = new Service(Service.Empty.class, true, database.properties())) {
      KafkaTemplate<String, String> template = service.context.getBean(KafkaTemplate.class);
      service.send(topic, List.of("a", "c"));
      service.add(
          listener,
          factory ->
              factory.setCommonErrorHandler(
                  new DefaultErrorHandler(
                      new DeadLetterPublishingRecoverer(template), new FixedBackOff(0, 0))));
      service.awaitOffset(listener.group, topic, 2);
      String consumer = "--for-consumer=" + listener.group;
      outboxctl(
          0, "replay", "--topic", topic, "--since=1h", consumer, "--follow-ups=publish", "--yes");
      service.awaitOffset(listener.group, topic, 4);
      assertThat(service.effects(listener.id)).containsExactly("a", "a", "c");
    }

    assertThat(consumerLines(0, "--id", idOf("c"), "--topic", topic))
        .singleElement()
        .asString()
        .containsPattern("applied +replay");
  }

  @Test
  void should_not_be_content_with_a_group_whose_inbox_has_no_row() throws Exception {
    String topic = Service.newTopic();
    Listener listener = new Listener.Single().reading(topic);
    try (Service service = new Service(Service.Empty.class, true, database.properties())) {
      service.send(topic, List.of("c"));
      service.add(
          listener,
          factory ->
              factory.setCommonErrorHandler(new DefaultErrorHandler(new FixedBackOff(0, 0))));
      service.awaitOffset(listener.group, topic, 1);
    }

    assertThat(consumerLines(1, "--key", "key", "--topic", topic))
        .singleElement()
        .asString()
        .contains("passed");
  }

  private static String idOf(String value) {
    return UUID.nameUUIDFromBytes(value.getBytes(UTF_8)).toString();
  }

  private List<String> consumerLines(int exitCode, String... options) throws Exception {
    String output = outboxctl(exitCode, "find", options);
    return output.lines().filter(line -> line.contains("  consumer ")).toList();
  }

  private String outboxctl(int exitCode, String command, String... options) throws Exception {
    String login =
        "postgres://%s:%s@".formatted(Servers.postgres().user(), Servers.postgres().password());
    ProcessBuilder builder =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-jar",
            "../../../operations/target/outboxctl.jar",
            command,
            "--bootstrap-server=" + Servers.broker().bootstrapServers(),
            "--consumer-url=" + database.jdbcUrl().replace("jdbc:postgresql://", login));
    builder.command().addAll(List.of(options));
    builder.environment().keySet().removeIf(name -> name.matches("PG.*|OUTBOXCTL_.*"));
    Process process = builder.redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(output).isEqualTo(exitCode);
    return output;
  }
}
