package org.outboxconnect.spring.it.virtual;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.spring.it.virtual.VirtualService.ORDERS;

import java.time.Duration;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.springframework.jdbc.core.JdbcTemplate;

/** A service with {@code spring.threads.virtual.enabled}, in a JVM of its own. */
@Tag("extended")
class VirtualThreadsIT {

  private final Servers.Database database = Servers.newDatabase();
  private final JdbcTemplate jdbc = new JdbcTemplate(database.dataSource());

  @Test
  void should_publish_and_consume_each_order_once_on_virtual_threads() {
    jdbc.execute("CREATE TABLE steps (step text, order_id text, thread text)");
    Stream.of(".events", "-listed")
        .forEach(suffix -> Servers.broker().createTopic(database.name() + suffix, 1));

    try (ChildProcess service = startService()) {
      Wait.until(
          Duration.ofMinutes(4),
          () ->
              !service.isAlive()
                  || jdbc.queryForObject("SELECT count(*) FROM steps", int.class) > 4 * ORDERS);

      assertThat(
              jdbc.queryForList(
                  "SELECT concat_ws(' ', step, thread, count(*), count(DISTINCT order_id)) FROM steps GROUP BY step, thread",
                  String.class))
          .as(service.logTail(60))
          .containsExactlyInAnyOrder(
              "place virtual %1$d %1$d".formatted(ORDERS),
              "bill virtual %1$d %1$d".formatted(ORDERS),
              "receive OrderPlaced platform %1$d %1$d".formatted(ORDERS),
              "receive OrderPaid platform %1$d %1$d".formatted(ORDERS),
              "finish main 1 1");
    }
    assertThat(
            jdbc.queryForObject(
                "SELECT count(*) FROM outbox WHERE event_type = 'OrderPaid'", int.class))
        .as("one event for the two copies of each payment")
        .isEqualTo(ORDERS);
  }

  private ChildProcess startService() {
    WorkFolder folder = WorkFolder.create();
    JavaCommand command =
        JavaCommand.of(System.getProperty("java.class.path"), VirtualService.class.getName())
            .option("-Djava.io.tmpdir=" + folder.folder("tmp"));
    for (Map.Entry<String, Object> property : properties().entrySet()) {
      command = command.option("-D" + property.getKey() + "=" + property.getValue());
    }
    return ChildProcess.start(
        "service", command.arguments(), Map.of(), folder.path(), folder.log("service"));
  }

  private Map<String, Object> properties() {
    Map<String, Object> properties = database.properties();
    properties.put("spring.threads.virtual.enabled", true);
    properties.put("test.name", database.name());
    properties.put("outbox.migrations.schema", "public");
    properties.put("outbox.relay.enabled", true);
    properties.put("outbox.kafka.topics", database.name() + "-listed");
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("spring.kafka.consumer.auto-offset-reset", "earliest");
    return properties;
  }
}
