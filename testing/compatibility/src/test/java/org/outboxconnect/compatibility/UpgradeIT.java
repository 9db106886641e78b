package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;
import static org.outboxconnect.compatibility.Backoff.await;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.AfterParameterizedClassInvocation;
import org.junit.jupiter.params.BeforeParameterizedClassInvocation;
import org.junit.jupiter.params.Parameter;

/**
 * Runs each release, upgrades schema, plugin and connector files in turn under load, and then
 * checks the result. The tests share that installation and most run in any order, so each uses its
 * own aggregates.
 */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class UpgradeIT {

  static final Duration TIMEOUT = Duration.ofMinutes(2);

  private static final String LAST_HELD = "outbox_held.public";

  @Parameter private Release release;

  private Pipeline pipeline;
  private Installation databases;
  private Relays relays;
  private Topics topics;
  private Writers writers;

  // What the release leaves behind.
  private Event fallback;
  private Event quarantined;
  private List<Event> parked;
  private List<Event> parkedUnderCdc;
  private List<Event> deadLetters;
  private List<Event> deliveredByRelease;
  private Map<String, JsonNode> releasedOffsets;
  private List<String> releasedRecords;
  private List<UUID> waitingRecords;
  private List<String> lostRows;
  private OutboxctlOutput output;

  @BeforeParameterizedClassInvocation(injectArguments = false)
  void runReleaseAndUpgrade() throws Exception {
    release.assumeBuilt();
    pipeline = new Pipeline(release, Worker.released(release));
    parkedUnderCdc = List.of();
    databases = pipeline.databases;
    relays = pipeline.relays;
    topics = pipeline.topics;
    writers = pipeline.writers;
    Worker current = Worker.current();
    runRelease();
    if (release == Release.V0_1_0) {
      relays.stopCdc(); // Debezium's own class must not run on the new schema.
    }
    StoredConnectors connectors = relays.shutDown();
    waitingRecords = hasExplicitTopics() ? writers.produce() : List.of();
    if (release.keepsRows()) {
      leavePendingRows();
    } else if (hasHeldEvents()) {
      spillWithRelease();
    }
    migrateUnderLoad();
    replacePluginAndPresets(current, connectors);
  }

  private void runRelease() throws Exception {
    databases.installRelease();
    fallback = writers.write(Outbox.DEFAULT.event("TRANSIENT", "fallback"));
    databases.createReleasedSlots();
    Outbox.WITH_EXPLICIT_TOPIC.forEach(
        each -> Servers.broker().createTopic(each.explicitTopic(), 3));
    relays.create();

    quarantined = writers.write(Outbox.CUSTOM.event("TRANSIENT", "quarantined").oversized());
    parked =
        List.of(
            writers.write(Outbox.POLLED.event("RETAINED", "parked").oversized()),
            writers.write(Outbox.POLLED.event("RETAINED", "parked"))); // waits behind the first
    deadLetters =
        List.of(
            writers.write(Outbox.DEFAULT.event("TRANSIENT", "poison").withPayload(Client.POISON)),
            writers.write(Outbox.DEFAULT.event("TRANSIENT", "poison"))); // waits behind the first
    if (hasHeldEvents()) {
      parkedUnderCdc =
          List.of(
              writers.write(Outbox.DEFAULT.event("TRANSIENT", "parked").oversized()),
              writers.write(Outbox.DEFAULT.event("TRANSIENT", "parked"))); // is held
      awaitRows(databases.producerAdmin, "outbox_held", parkedUnderCdc.size());
    }
    writers.writeToAll();
    deliveredByRelease = writers.committed();
    topics.awaitDelivery(deliveredByRelease);
    topics.awaitDelivery(List.of(quarantined));
    awaitRows(databases.producerAdmin, "mail_events_parked WHERE state = 'parked'", 1);
    releasedRecords = hasExplicitTopics() ? topics.awaitBytes(writers.produce()) : List.of();

    Servers.broker()
        .createTopic(Client.CONSUMER + ".dead-letters", 1, Map.of("retention.ms", "-1"));
    consume(pipeline.releasedClient, deliveredByRelease);
    if (release == Release.LATEST) {
      output =
          new OutboxctlOutput(
              release,
              pipeline.relays.nameOf("outbox"),
              parked.get(0),
              quarantined,
              deadLetters.get(0));
    }
    if (hasSafetyCopies()) {
      databases.copyEveryEvent(Outbox.CUSTOM);
    }
    if (hasLastHeldInOffsets()) {
      await("an offset with the last held event")
          .atMost(TIMEOUT)
          .until(() -> lastHeld(relays.offsets()) > 0);
    }
    releasedOffsets = relays.awaitOffsets();
    assertThat(relays.areOfOutboxCdcSource(releasedOffsets))
        .as("OutboxCdcSource has stored %s", releasedOffsets)
        .isEqualTo(release != Release.V0_1_0);
  }

  /** Leaves pending rows that a slot still carries, and others whose slot has been dropped. */
  private void leavePendingRows() throws Exception {
    writers.writeToAll();
    Database producer = databases.producerAdmin;
    if (hasMovedAndRemovedRows()) {
      leaveMovedAndRemovedRows(producer);
    }
    producer.execute("SELECT pg_drop_replication_slot('%s')".formatted(Outbox.CUSTOM.slot));

    assertThat(producer.column("SELECT slot_name FROM pg_replication_slots"))
        .containsExactlyInAnyOrder("outbox", "shipments_2_0", "shipments_2_1");
    assertThat(producer.column("SELECT DISTINCT slot_name FROM outbox_baselines"))
        .containsExactlyInAnyOrder("outbox", "invoices", "shipments_2_0", "shipments_2_1");
  }

  /** Leaves a moved row in each outbox, and an event that only its slot still has. */
  private void leaveMovedAndRemovedRows(Database producer) throws Exception {
    for (Outbox outbox : Outbox.WITH_SLOTS) {
      writers.writeOvertaken(outbox.events().getFirst(), outbox.events().getFirst());
      String moved = "%s WHERE first_position IS NOT NULL AND published_at IS NULL";
      awaitRows(producer, moved.formatted(outbox.qualifiedName()), 1);
    }
    Event removed =
        writers.committed().stream()
            .filter(event -> event.table().equals(Outbox.DEFAULT.qualifiedName()))
            .filter(event -> event.aggregateId().equals("TRANSIENT-1"))
            .toList()
            .getLast();
    producer.execute("DELETE FROM outbox WHERE id = '%s'".formatted(removed.id()));
    awaitRows(producer, "outbox_removed WHERE id = '%s'".formatted(removed.id()), 1);
  }

  /** Leaves events of every write mode that are no longer in their slots. */
  private void spillWithRelease() throws Exception {
    writers.writeToAll();
    for (Outbox outbox : Outbox.WITH_SLOTS) {
      databases.runReleased("spill --yes --outbox " + outbox.qualifiedName());
    }
    assertThat(
            databases.producerAdmin.column(
                "SELECT DISTINCT slot_name FROM outbox_held WHERE state = 'spilled'"))
        .containsExactlyInAnyOrder("outbox", "invoices", "shipments_2_0", "shipments_2_1");
  }

  private void migrateUnderLoad() throws Exception {
    writers.startLoad();
    writers.awaitProgress();
    // The conversion moves and marks rows. Spilled events and safety copies become rows, whose
    // delivery other tests check.
    Database producer = databases.producerAdmin;
    List<StoredRows> tables = new ArrayList<>();
    for (Outbox outbox : Outbox.WITH_SLOTS) {
      tables.add(
          StoredRows.read(producer, outbox.qualifiedName(), "true", "position", "published_at"));
    }
    tables.add(StoredRows.read(producer, Outbox.POLLED.qualifiedName(), "true"));
    tables.add(StoredRows.read(producer, "mail_events_parked", "true"));
    if (hasHeldEvents()) {
      tables.add(
          StoredRows.read(
              producer,
              "outbox_held",
              "state <> 'spilled'",
              "transaction_id",
              "relation",
              "change",
              "row_position",
              "place",
              "lsn",
              "stored_lsn",
              "is_first",
              "bytes",
              "column_names",
              "column_types",
              "column_texts"));
      tables.add(StoredRows.read(producer, "outbox_quarantined", "true"));
    }
    for (String table : List.of("inbox", "inbox_progress", "inbox_parked")) {
      tables.add(StoredRows.read(databases.consumerAdmin, table, "true"));
    }

    int writtenBefore = writers.committed().size();

    pipeline.upgrade();

    assertThat(writers.committed())
        .as("writes during the migration")
        .hasSizeGreaterThan(writtenBefore);
    writers.awaitProgress();
    lostRows = new ArrayList<>();
    for (StoredRows table : tables) {
      lostRows.addAll(table.lost());
    }
    List<Event> written = writers.committed();
    assertThat(topics.undelivered(written))
        .as("backlog for the current plugin")
        .hasSize(written.size() - deliveredByRelease.size());
    assertThat(topics.undeliveredIds(waitingRecords)).isEqualTo(waitingRecords);
  }

  private void replacePluginAndPresets(Worker current, StoredConnectors connectors)
      throws Exception {
    relays.restartOn(current, connectors);
    if (release != Release.V0_1_0) {
      relays.awaitRunning();
      pipeline.awaitFlow();
    }

    relays.switchToCurrentPresets();
    writers.awaitProgress();
    writers.stopLoad();
  }

  @AfterParameterizedClassInvocation(injectArguments = false)
  void stop() throws Exception {
    if (pipeline != null) {
      pipeline.clear();
      pipeline = null;
    }
  }

  /** Runs first, because other tests resolve the parked events and dead letters. */
  @Test
  @Order(1)
  void should_keep_the_output_of_outboxctl() throws Exception {
    assumeTrue(release == Release.LATEST, "its output includes that of the earlier releases");
    topics.awaitDelivery(writers.committed());

    output.assertKeptByCurrent();
  }

  @Test
  void should_keep_stored_rows() {
    assertThat(lostRows).as("rows that the migration changed or deleted").isEmpty();
  }

  @Test
  void should_deliver_every_event_in_order_and_with_the_released_bytes() {
    List<Event> events = writers.committed();
    topics.awaitDelivery(events);

    Collection<List<Event>> aggregates =
        events.stream()
            .collect(Collectors.groupingBy(event -> event.topic() + event.aggregateId()))
            .values();
    for (List<Event> aggregate : aggregates) {
      Event first = aggregate.get(0);
      assertThat(deliveredByRelease).contains(first);
      assertThat(aggregate.stream().map(topics::offset).toList())
          .as("offsets after %s", first)
          .hasSizeGreaterThan(1)
          .isSorted();
      assertThat(aggregate.stream().map(topics::bytes).distinct())
          .containsExactly(topics.bytes(first));
    }
  }

  @Test
  void should_deliver_waiting_records_of_explicit_topics_with_the_released_bytes() {
    assumeTrue(hasExplicitTopics(), "the release has no explicit topics");

    assertThat(topics.awaitBytes(waitingRecords))
        .isNotEmpty()
        .containsExactlyElementsOf(releasedRecords);
  }

  @Test
  void should_register_the_current_relays_and_report_no_gap() throws Exception {
    assertThat(
            databases.producerAdmin.column(
                "SELECT concat_ws(' ', outbox_table, relay, possible_gap) FROM outbox_status"))
        .containsExactlyInAnyOrder(
            "public.outbox cdc",
            "billing.invoice_events cdc",
            "shipping.shipment_events cdc",
            "public.mail_events polling");
  }

  @Test
  void should_advance_the_released_offsets() throws Exception {
    Map<String, JsonNode> before = relays.offsets();
    assertThat(before).containsOnlyKeys(releasedOffsets.keySet());

    writers.writeToAll();

    await()
        .atMost(TIMEOUT)
        .untilAsserted(() ->
            assertThat(relays.offsets())
                .containsOnlyKeys(releasedOffsets.keySet())
                .allSatisfy((partition, offset) ->
                    assertThat(offset).as(partition).isNotEqualTo(before.get(partition))));
  }

  @Test
  void should_deliver_a_released_fallback_row() {
    topics.awaitDelivery(List.of(fallback));
  }

  @Test
  void should_publish_a_parked_event_once_it_is_released() throws Exception {
    topics.awaitDelivery(writers.committed());
    assertThat(topics.undelivered(parked)).isEqualTo(parked);

    relays.liftPollingLimit();
    // The old task may still be running, and would park the event again.
    await()
        .atMost(TIMEOUT)
        .pollInSameThread()
        .until(() -> {
          databases.producerAdmin.execute("SELECT outbox_release(outbox => 'mail_events')");
          return topics.undelivered(parked).isEmpty();
        });

    assertThat(parked.stream().map(topics::offset).toList()).isSorted();
  }

  @Test
  void should_publish_what_the_release_parked_and_held_under_cdc() throws Exception {
    assumeTrue(hasHeldEvents(), "the release does not park under CDC");
    topics.awaitDelivery(writers.committed());
    assertThat(topics.undelivered(parkedUnderCdc)).isEqualTo(parkedUnderCdc);

    // The current presets have lifted the limit.
    outboxctl("parked retry --all --yes --outbox outbox");

    topics.awaitDelivery(parkedUnderCdc);
    assertThat(parkedUnderCdc.stream().map(topics::offset).toList()).isSorted();
    assertThat(topics.bytes(parkedUnderCdc.get(0))).contains("x".repeat(Event.PAYLOAD_LIMIT));
    Event streamed = writers.write(Outbox.DEFAULT.event("TRANSIENT", "parked"));
    topics.awaitDelivery(List.of(streamed));
    assertThat(topics.bytes(parkedUnderCdc.get(1))).isEqualTo(topics.bytes(streamed));
    awaitRows(databases.producerAdmin, "outbox_held", 0);
  }

  @Test
  void should_read_the_payload_that_a_released_quarantine_record_omits() throws Exception {
    assumeTrue(hasHeldEvents(), "the release does not store it");
    String payload = "x".repeat(Event.PAYLOAD_LIMIT);
    assertThat(topics.bytes(quarantined)).doesNotContain(payload);

    assertThat(
            outboxctl(
                "quarantine show --payload --outbox billing.invoice_events " + quarantined.id()))
        .contains(payload);
  }

  @Test
  void should_accept_the_released_connector_files() {
    assertThat(relays.validationErrors()).isEmpty();
  }

  @Test
  void should_write_quarantine_records_in_the_released_form() throws Exception {
    Event event = writers.write(Outbox.CUSTOM.event("TRANSIENT", "quarantined").oversized());

    topics.awaitDelivery(List.of(event));

    // Only a row whose content the slot has supplied has an LSN.
    String lsn = "outbox.lsn=*\n";
    assertThat(topics.bytes(event).replace(lsn, ""))
        .startsWith("outbox.quarantine")
        .isEqualTo(topics.bytes(quarantined).replace(lsn, ""));
  }

  @Test
  void should_let_a_consumer_continue_and_redrive_the_released_dead_letters() throws Exception {
    Event duplicate = writers.write(deliveredByRelease.get(0));
    Event afterDuplicate =
        writers.write(Outbox.DEFAULT.event(duplicate.mode(), duplicate.aggregateId()));
    List<Event> events = new ArrayList<>(writers.committed());
    events.add(afterDuplicate);

    consume(release == Release.LATEST ? pipeline.releasedClient : Client.current(), events);
    int redriven = Client.current().redrive(databases.consumer.dataSource(), Servers.kafka());

    assertThat(redriven).isEqualTo(deadLetters.size());
    assertThat(effects()).doesNotHaveDuplicates().containsAll(ids(deadLetters));
    assertThat(databases.consumerAdmin.column("SELECT message_id FROM inbox_parked")).isEmpty();
  }

  @Test
  void should_load_the_released_monitor_configuration(@TempDir Path folder) throws Exception {
    MonitorFiles.checkExampleConfiguration(release, folder);
  }

  @Test
  void should_continue_the_released_monitor_history(@TempDir Path folder) throws Exception {
    MonitorFiles.checkHistory(release, databases.producerAdmin, folder);
  }

  private static String outboxctl(String arguments) throws Exception {
    Outboxctl.Result result =
        new Outboxctl(Current.outboxctlJar(), Worker.current().environment()).run(arguments);
    assertThat(result.exitCode()).as("%s: %s", arguments, result).isZero();
    return result.out();
  }

  private static long lastHeld(Map<String, JsonNode> offsets) {
    return offsets.values().stream()
        .mapToLong(offset -> offset.path(LAST_HELD).asLong())
        .max()
        .orElse(0);
  }

  private boolean hasMovedAndRemovedRows() {
    return release.isAtLeast(Release.V0_10_0);
  }

  private boolean hasLastHeldInOffsets() {
    return release.isAtLeast(Release.V0_6_0);
  }

  private boolean hasSafetyCopies() {
    return release.isAtLeast(Release.V0_6_0) && !release.keepsRows();
  }

  private boolean hasHeldEvents() {
    return release.isAtLeast(Release.V0_5_0);
  }

  private boolean hasExplicitTopics() {
    return release.isAtLeast(Release.V0_4_0);
  }

  /** Runs a consumer until it has applied these events and dead-lettered the poison. */
  @SuppressWarnings("try") // the consumer works in the background
  private void consume(Client client, List<Event> events) throws Exception {
    String topic = fallback.topic();
    List<String> expected =
        ids(events.stream().filter(event -> event.topic().equals(topic)).toList());
    try (AutoCloseable consumer =
        client.consume(databases.consumer.dataSource(), Servers.kafka(), topic)) {
      await("effects of the consumer").atMost(TIMEOUT).until(() -> effects().containsAll(expected));
      awaitRows(databases.consumerAdmin, "inbox_parked", deadLetters.size());
    }
  }

  private List<String> effects() throws SQLException {
    return databases.consumerAdmin.column("SELECT id FROM effects");
  }

  private static List<String> ids(List<Event> events) {
    return events.stream().map(event -> event.id().toString()).toList();
  }

  private static void awaitRows(Database database, String from, int count) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(
            () -> assertThat(database.column("SELECT 1 FROM " + from)).as(from).hasSize(count));
  }
}
