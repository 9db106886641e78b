package org.outboxconnect.operations.internal.install;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.header.Header;
import org.outboxconnect.contract.internal.TopicNaming;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.kafka.Replicas;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.render.Rendered;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.Kafka;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * Plans the last step of {@code outboxctl install}, which verifies that the relay works. The step
 * writes a test event and waits until that event reaches Kafka.
 *
 * <p>The step writes no test event if the user does not want one, or if the event could block the
 * connector or reach a business topic. The step then only waits until the connector runs and, with
 * CDC, has read its slot.
 */
final class Proof {

  private static final String TYPE = TopicNaming.TEST_TYPE;
  private static final Duration FAILURE_GRACE = Duration.ofSeconds(4);

  /**
   * Counts the slots whose relay has delivered everything up to a given moment. The parameters give
   * that moment both as an LSN and as a time. A slot counts if it has confirmed the LSN. It also
   * counts if Kafka has acknowledged a heartbeat of that slot that was written after the time. The
   * heartbeat also shows delivery while the slot is stalled.
   */
  private static final String SLOTS_PASSED =
      """
      SELECT count(*) FROM pg_replication_slots AS slot
      WHERE slot_name = ANY (?::name[]) AND (confirmed_flush_lsn >= ?::pg_lsn OR EXISTS (
        SELECT FROM outbox_heartbeat AS beat WHERE beat.slot_name = slot.slot_name AND acknowledged > ?::timestamptz))
      """;

  private final Control control;
  private final Context context;
  private final PostgresDatabase database;
  private final Target target;
  private final List<Rendered> connectors;
  private boolean hasDeliveredEvent;

  Proof(Control control, Target target, List<Rendered> connectors) {
    this.control = control;
    this.context = control.context();
    this.database = context.database();
    this.target = target;
    this.connectors = connectors;
  }

  void plan(Plan plan, boolean withEvent) {
    Set<Optional<String>> topics =
        connectors.stream().map(each -> topic(each.config())).collect(Collectors.toSet());
    Optional<String> topic = topics.size() == 1 ? topics.iterator().next() : Optional.empty();
    if (withEvent && topic.isPresent()) {
      plan.step(
          "Write a test event for topic %s, and %s"
              .formatted(
                  topic.get(),
                  context.hasKafka() ? "read it there" : "wait until Kafka has acknowledged it"),
          () -> {
            sendEvent(topic.get());
            reportExplicitTopics();
          });
      return;
    } else if (withEvent) {
      plan.note(
          "No test event is written: this connector could reject it or route it to a business topic.");
    }
    plan.step(
        "Wait until the connector runs"
            + (target.relay() == Relay.CDC ? " and has read its slot" : ""),
        () -> {
          awaitProgress();
          reportExplicitTopics();
        });
  }

  /** A test event in an explicit topic would reach the consumers of business events. */
  private void reportExplicitTopics() {
    String topics = connectors.get(0).model().explicitTopics();
    if (!topics.isBlank()) {
      context
          .output()
          .message(
              "The connector accepts the explicit topics [%s]. They get no test event, so it is not proved that the workers may write there."
                  .formatted(topics));
    }
  }

  boolean hasDeliveredEvent() {
    return hasDeliveredEvent;
  }

  private boolean isOneTable() {
    return connectors.stream().anyMatch(each -> each.model().isOneTable());
  }

  private void awaitProgress() throws Exception {
    if (isOneTable()) {
      // This connector confirms its slot only at the worker's offset flush, once a minute.
      await(
          "The connector did not open its slot",
          () -> !target.planned().slots(database, "active").isEmpty());
      context.output().message("The connector runs, and has opened its slot.");
    } else if (target.relay() == Relay.CDC) {
      await("The connector made no progress", slotsPassNow());
      context.output().message("The connector runs, and has read its slot.");
    } else {
      await("The connector made no progress", () -> true);
      context.output().message("The connector runs.");
    }
  }

  /**
   * Whether the connector checks that it may write to the test event's topic. If the privilege is
   * missing, a connector with this check skips the test event. A connector without this check could
   * be blocked by the test event, and would then deliver no other events.
   */
  private static boolean checksTopic(ConnectorModel connector) {
    return connector.hasOutboxInterceptor() && !connector.isDebezium() && !connector.isOneTable();
  }

  /**
   * Returns the topic to which a connector with these settings sends the test event. The result is
   * present only if the settings show two things: the connector accepts the test event, and no
   * other events go to the same topic.
   */
  static Optional<String> topic(Map<String, String> config) {
    String standard = ConnectorOptions.AGGREGATE_TYPE + ".events";
    String pattern =
        config.getOrDefault(
            config.containsKey("slot.name") ? "transforms.guard.topic.pattern" : "topic.pattern",
            standard);
    String routed =
        config.getOrDefault(
            "transforms.outbox.route.topic.replacement",
            config.containsKey("slot.name") ? "" : pattern);
    boolean isSafe =
        pattern.contains(ConnectorOptions.AGGREGATE_TYPE)
            && routed.replace("${routedByValue}", ConnectorOptions.AGGREGATE_TYPE).equals(pattern)
            && config
                .getOrDefault("transforms.outbox.route.by.field", "aggregate_type")
                .equals("aggregate_type")
            && config
                .getOrDefault("transforms", "")
                .matches("(message,)?guard,headers,outbox(,record)?|")
            && config.keySet().stream()
                .noneMatch(
                    key -> key.endsWith("aggregate.types") || key.endsWith("route.topic.regex"));
    return isSafe
        ? Optional.of(pattern.replace(ConnectorOptions.AGGREGATE_TYPE, TYPE))
        : Optional.empty();
  }

  private void sendEvent(String topic) throws Exception {
    await("The connector did not start", () -> true);
    if (!connectors.stream().map(Rendered::model).allMatch(Proof::checksTopic)
        && !prepareTopic(topic)) {
      context
          .output()
          .warning(
              "No test event is written: it could block this connector, which cannot check its privilege on the topic. On a broker without ACLs, add --bootstrap-server.");
      awaitProgress();
    } else if (isOneTable()) {
      sendThroughSlot(topic);
    } else {
      sendAsRow(topic);
    }
  }

  /** Inserts and deletes the test event, as the writer of the one-table setup does. */
  private void sendThroughSlot(String topic) throws Exception {
    String id = UUID.randomUUID().toString();
    database.executeScript(
        """
        INSERT INTO %1$s (id, aggregate_type, aggregate_id, event_type, payload, headers)
        VALUES ('%2$s', '%3$s', 'install', 'TestEvent', '{}', '{}');
        DELETE FROM %1$s WHERE id = '%2$s'
        """
            .formatted(target.planned().table(), id, TYPE));
    String isConfirmed =
        "confirmed_flush_lsn >= "
            + Sql.literal(requireNonNull(database.text("SELECT pg_current_wal_insert_lsn()")));
    awaitEvent(
        topic, id, () -> false, () -> !target.planned().slots(database, isConfirmed).isEmpty());
    report(topic, id);
  }

  private void sendAsRow(String topic) throws Exception {
    String table = target.planned().table();
    String append = target.planned().function(database, "_append");
    String id = requireNonNull(database.text("SELECT outbox_uuidv7()"));
    String quarantined =
        "SELECT quarantined_events FROM outbox_registry WHERE outbox_table = ?::regclass";
    long quarantinedBefore = database.number(quarantined, table);
    database.executeScript(
        "SELECT %s('%s', 'install', 'TestEvent', '{}'::jsonb, '{}'::jsonb, '%s'::uuid)"
            .formatted(append, TYPE, id));
    try {
      awaitEvent(topic, id, () -> wasSkipped(id), hasPassedRow(id));
    } finally {
      // The row can still be pending, and outbox_keep would then refuse the delete.
      database.executeScript(
          "SELECT set_config('outbox.marking', 'on', true); DELETE FROM %s WHERE id = '%s'"
              .formatted(table, id));
    }
    if (wasSkipped(id)) {
      // The relay has skipped the test event, because it may not write to the topic. It has
      // recorded that in outbox_registry.publish_error, which would make the monitor raise an
      // alert. Clear the error, because the warning below already tells the user.
      database.execute(
          "UPDATE outbox_registry SET publish_error = NULL, publish_error_at = NULL WHERE strpos(publish_error, ?) > 0",
          id);
      context
          .output()
          .warning(
              "The relay skipped the test event, because the workers may not write to topic %s. Other events are not affected."
                  .formatted(topic));
      awaitProgress();
      return;
    } else if (!context.hasKafka() && database.number(quarantined, table) > quarantinedBefore) {
      throw CommandException.refused(
          "An event was quarantined, which may be the test event",
          "run " + outboxctl("quarantine list"));
    }
    report(topic, id);
  }

  private void report(String topic, String id) {
    hasDeliveredEvent = true;
    context.output().field("test_event", Map.of("id", id, "topic", topic));
    context.output().message("Test event %s was delivered to %s.".formatted(id, topic));
  }

  private boolean wasSkipped(String id) throws SQLException {
    return database.holds(
        "SELECT true FROM outbox_registry WHERE strpos(publish_error, ?) > 0", id);
  }

  /**
   * Creates the test event's topic if it is missing and the brokers have no ACLs. Returns true if
   * every worker is certain to be able to write to the topic, because the topic exists and the
   * brokers have no ACLs.
   */
  private boolean prepareTopic(String topic) throws Exception {
    if (!context.hasKafka() || context.kafka().hasAuthorizer()) {
      return false;
    }
    Admin admin = context.kafka().admin();
    if (!admin.listTopics().names().get().contains(topic)) {
      Replicas.create(admin, new NewTopic(topic, Optional.of(1), Optional.empty()));
    }
    return true;
  }

  private Callable<Boolean> hasPassedRow(String id) throws SQLException {
    String published =
        "SELECT published_at IS NOT NULL FROM %s WHERE id = ?::uuid"
            .formatted(target.planned().table());
    Callable<Boolean> isRead =
        target.relay() == Relay.CDC ? slotsPassNow() : () -> database.holds(published, id);
    String held = "SELECT true FROM outbox_held WHERE event_id = ?::uuid";
    return () -> isRead.call() && !database.holds(held, id);
  }

  /** Reads the test event from Kafka if it may, and otherwise asks the database. */
  private void awaitEvent(
      String topic, String id, Callable<Boolean> wasSkipped, Callable<Boolean> hasPassed)
      throws Exception {
    String problem = "The test event did not reach topic " + topic;
    if (!context.hasKafka()) {
      await(problem, hasPassed);
      return;
    }
    try (Consumer<byte[], byte[]> consumer = context.kafka().consumer(Map.of())) {
      await(problem, () -> wasSkipped.call() || hasArrived(consumer, topic, id));
    } catch (TopicAuthorizationException mayNotRead) {
      await(problem, hasPassed);
    }
  }

  private static boolean hasArrived(Consumer<byte[], byte[]> consumer, String topic, String id) {
    if (consumer.assignment().isEmpty()) {
      consumer.assign(Kafka.partitions(consumer, topic));
      return false;
    }
    for (ConsumerRecord<byte[], byte[]> event : consumer.poll(Duration.ofMillis(200))) {
      Header header = event.headers().lastHeader("eventId");
      if (header != null && new String(header.value(), UTF_8).contains(id)) {
        return true;
      }
    }
    return false;
  }

  private Callable<Boolean> slotsPassNow() throws SQLException {
    String lsn = database.text("SELECT pg_current_wal_insert_lsn()");
    String time = database.text("SELECT clock_timestamp()::text");
    List<String> slots = target.planned().slots();
    return () -> database.number(SLOTS_PASSED, slots, lsn, time) == slots.size();
  }

  private void await(String problem, Callable<Boolean> condition) throws Exception {
    if (!control.await(() -> allRun() && condition.call())) {
      throw CommandException.refused(
          problem + " within " + Times.format(control.timeout()),
          "run "
              + outboxctl("doctor")
              + "; if the workers may not create topics, create the missing one, because it holds up all events");
    }
  }

  private boolean allRun() throws Exception {
    for (Rendered connector : connectors) {
      if (!isRunning(connector)) {
        return false;
      }
    }
    return true;
  }

  private boolean isRunning(Rendered connector) throws Exception {
    // Tolerate a failed state briefly. Just after the connector's settings have changed, the task
    // that still has the old settings can fail, for example because it uses the old password.
    Connector status = control.statusAfterRestart(connector.name(), FAILURE_GRACE);
    if (status.state().matches("FAILED|STOPPED|PAUSED")) {
      throw control.notRunning(status);
    }
    return status.state().equals("RUNNING");
  }
}
