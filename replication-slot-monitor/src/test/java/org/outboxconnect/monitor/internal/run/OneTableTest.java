package org.outboxconnect.monitor.internal.run;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.diagnosis.Look.MB;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;
import org.outboxconnect.diagnosis.Look;
import org.outboxconnect.diagnosis.Scene;
import org.outboxconnect.diagnosis.internal.checkup.SampleProcessor;
import org.outboxconnect.diagnosis.internal.forecast.Limits;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.rules.Assessor;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.Capture;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.Discovery;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.OutboxStatistics;
import org.outboxconnect.diagnosis.internal.sample.Publication;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.StandaloneTable;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.monitor.internal.config.Selections;

/** The findings of a one-table setup, from samples that are 15 seconds apart. */
class OneTableTest {

  private static final String HEARTBEAT =
      "SELECT pg_logical_emit_message(true, 'outbox-heartbeat', '')";

  private final Look look = new Look();
  private final SampleProcessor processor =
      new SampleProcessor(
          Selections.ALL::selects,
          new Assessor(Set.of(), Limits.UNKNOWN, Thresholds.DEFAULTS, Commands.UNKNOWN),
          new ServerHistory());
  private String database = "app";
  private List<String> publications = List.of("outbox");
  private List<OutboxSample> configured = List.of();
  private GapNotes notes = GapNotes.NONE;
  private Discovery discovery;
  private MonitorStatus status;
  private Map<String, ConnectSample> otherConnectors = Map.of();

  @Test
  void should_raise_no_finding_while_the_connector_confirms_once_a_minute() {
    look.connector = connector("outbox", HEARTBEAT, null);

    for (int poll = 1; poll <= 120; poll++) {
      look.inserted++;
      look.write(MB).decode().reply();
      assertThat(poll % 5 == 0 ? poll(Look::consume) : poll(unchanged -> {})).isEmpty();
    }

    assertThat(watchedSlots()).containsExactly("outbox");
  }

  @Test
  void should_report_late_events_after_a_minute_without_a_connector_however_little_was_written() {
    pollHealthy();
    look.leave().write(300);

    assertThat(run(Duration.ofSeconds(60), idle -> {})).isEmpty();
    assertThat(run(Duration.ofSeconds(30), idle -> {}))
        .contains(Condition.OLDEST_UNPUBLISHED_TOO_OLD);
    assertThat(status.findings().get(0).cause()).contains("no connector is connected");
  }

  @Test
  void should_not_say_ok_when_the_connector_left_before_the_first_poll() {
    look.leave();

    assertThat(run(Duration.ofSeconds(30), idle -> {})).contains(Condition.STATUS_UNKNOWN);
    assertThat(status.findings().get(0).cause()).contains("no connector is connected");
  }

  @Test
  void should_wait_three_minutes_for_a_connected_connector() {
    Consumer<Look> unconfirmed = each -> each.write(10_000).decode().reply().inserted++;
    pollHealthy();

    assertThat(run(Duration.ofMinutes(3), unconfirmed)).isEmpty();
    assertThat(run(Duration.ofSeconds(75), unconfirmed))
        .contains(Condition.OLDEST_UNPUBLISHED_TOO_OLD);
  }

  @Test
  void should_tell_one_small_unconfirmed_event_from_a_server_without_any_write() {
    Consumer<Look> silent = each -> each.decode().reply();
    look.connector = ours(null, null);
    pollHealthy();
    assertThat(run(Duration.ofMinutes(10), silent)).isEmpty();

    pollHealthy();
    look.write(300).inserted++;

    assertThat(run(Duration.ofMinutes(2), silent)).isEmpty();
    assertThat(run(Duration.ofMinutes(2), silent)).contains(Condition.COMMIT_BLOCKED);
  }

  @Test
  void should_find_a_slot_with_another_name_only_through_its_connector() {
    publications = List.of("events");
    assertThat(pollHealthy()).containsExactly(Condition.STATUS_UNKNOWN);
    assertThat(watchedSlots()).isEmpty();

    look.connector = connector("other", "", null);
    assertThat(pollHealthy()).containsExactly(Condition.STATUS_UNKNOWN);
    assertThat(watchedSlots()).isEmpty();

    look.connector = connector("events", "", null);
    pollHealthy();
    assertThat(watchedSlots()).containsExactly("outbox");

    look.connector = null;
    assertThat(poll(each -> each.present = false)).contains(Condition.SLOT_MISSING);
    assertThat(watchedSlots()).containsExactly("outbox");
  }

  @Test
  void should_report_a_slot_as_missing_only_while_the_database_has_none() {
    publications = List.of("events");

    assertThat(poll(each -> each.present = false)).contains(Condition.SLOT_MISSING);
    assertThat(poll(each -> each.present = true)).containsExactly(Condition.STATUS_UNKNOWN);
  }

  @Test
  void should_not_take_the_slot_of_another_database() {
    database = "staging";

    assertThat(pollHealthy()).containsExactly(Condition.STATUS_UNKNOWN);
    assertThat(watchedSlots()).isEmpty();
  }

  @Test
  void should_keep_its_own_slot_beside_a_connector_that_reads_a_publication_of_the_same_name() {
    look.connector = connector("outbox", HEARTBEAT, null);
    otherConnectors = Map.of("billing", connector("outbox", HEARTBEAT, null));

    pollHealthy();

    assertThat(watchedSlots()).containsExactly("outbox");
  }

  @Test
  void should_notice_a_publication_that_was_dropped_before_the_first_poll() {
    publications = List.of();
    look.connector = connector("outbox", HEARTBEAT, null);

    assertThat(pollHealthy()).containsExactly(Condition.PUBLICATION_WRONG);
  }

  @Test
  void should_leave_a_configured_table_to_a_full_installation_whose_status_is_hidden() {
    configured = List.of(table().relayedBy("outbox", "outbox"));
    pollHealthy();
    assertThat(watchedSlots()).containsExactly("outbox");

    discovery =
        new Discovery(
            true,
            Reading.unknown(Reading.Reason.MISSING_PRIVILEGE, "outbox_monitor"),
            Discovery.NONE.deadLetters(),
            null);

    assertThat(pollHealthy()).containsExactly(Condition.STATUS_UNKNOWN);
    assertThat(watchedSlots()).isEmpty();
  }

  static Stream<Arguments> faults() {
    return Stream.of(
        fault(Condition.SLOT_LOST, test -> test.look.lose()),
        fault(Condition.SLOT_MISSING, test -> test.look.present = false),
        fault(Condition.NO_CONSUMER, test -> test.look.leave().write(MB)),
        fault(Condition.HORIZON, test -> test.look.catalogXminAge = 60_000_000),
        fault(Condition.PUBLICATION_WRONG, test -> test.publications = List.of()),
        fault(Condition.IDLE_PINNED, test -> test.look.write(2 * MB).decode().reply()),
        fault(
            Condition.COMMIT_BLOCKED,
            test ->
                test.look.write(500).decode().reply().connector =
                    connector("outbox", HEARTBEAT, null)),
        fault(Condition.GAP, test -> test.look.connector = connector("outbox", "", new Lsn(1))),
        fault(
            Condition.OFFSET_BEYOND_WAL,
            test -> test.look.connector = connector("outbox", "", new Lsn(Long.MAX_VALUE))),
        fault(
            Condition.CONNECTOR_SKIPS_OUTBOX,
            test -> test.look.connector = connector("other", "", null)));
  }

  private static Arguments fault(Condition kind, Consumer<OneTableTest> change) {
    return Arguments.of(kind, change);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("faults")
  void should_advise_nothing_that_the_setup_lacks(Condition kind, Consumer<OneTableTest> fault) {
    pollHealthy();

    assertThat(run(Duration.ofMinutes(6), each -> fault.accept(this))).contains(kind);

    for (Finding finding : status.findings()) {
      assertThat(finding.cause() + finding.actions())
          .doesNotContainPattern(
              "outboxctl|outbox_|safety cop|fallback|schema/(admin|recovery)|slot-recovery|OutboxCdcSource|outbox-debezium");
    }
  }

  @Test
  void should_name_a_gap_until_it_is_acknowledged_although_the_offset_is_rarely_read() {
    PossibleGap gap = new PossibleGap(look.now.minusSeconds(600), look.now);
    look.connector = ours(new Lsn(look.head), gap);
    assertThat(poll(idle -> {})).containsExactly(Condition.POSSIBLE_GAP);

    look.connector = ours(null, null);
    assertThat(pollHealthy()).containsExactly(Condition.POSSIBLE_GAP);
    look.connector = null;
    assertThat(pollHealthy()).containsExactly(Condition.POSSIBLE_GAP);
    assertThat(status.findings().get(0).cause()).contains(gap.period());

    notes = new GapNotes(null, 0, look.now);
    assertThat(pollHealthy()).isEmpty();
    look.connector = ours(null, gap);
    assertThat(pollHealthy()).isEmpty();
  }

  @Test
  void should_name_no_gap_after_that_of_the_repair_was_acknowledged() {
    look.connector = ours(new Lsn(look.head), null);
    pollHealthy();
    Instant repaired = look.now.plusSeconds(1);
    assertThat(poll(each -> each.write(2 * MB).consume().transactions = 0)).contains(Condition.GAP);

    notes = new GapNotes(repaired, 0, repaired);

    assertThat(run(Duration.ofMinutes(6), each -> each.write(MB).consume()))
        .as("the findings while the offset stays behind the new slot")
        .isEmpty();
  }

  static Stream<Arguments> faultsOfOurClass() {
    return Stream.of(
        fault(Condition.SLOT_LOST, test -> test.look.lose()),
        fault(Condition.SLOT_MISSING, test -> test.look.present = false),
        fault(Condition.PUBLICATION_WRONG, test -> test.publications = List.of()),
        fault(Condition.GAP, test -> test.look.write(2 * MB).consume().transactions = 0),
        fault(
            Condition.NO_CONSUMER,
            test -> test.look.leave().connector = ours(new Lsn(Long.MAX_VALUE), null)));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("faultsOfOurClass")
  void should_never_advise_to_stop_our_class_or_to_delete_its_offsets(
      Condition kind, Consumer<OneTableTest> fault) {
    look.connector = ours(null, null);
    pollHealthy();

    assertThat(run(Duration.ofMinutes(6), each -> fault.accept(this)))
        .contains(kind)
        .doesNotContain(Condition.OFFSET_BEYOND_WAL);

    for (Finding finding : status.findings()) {
      assertThat(finding.actions().toString()).doesNotContainPattern("(?i)stop the|offsets");
    }
  }

  @Test
  void should_advise_to_delete_the_offsets_of_debeziums_class_after_the_repair() {
    look.connector = connector("outbox", HEARTBEAT, null);
    pollHealthy();

    poll(Look::lose);

    assertThat(status.findings().get(0).actions().toString())
        .containsSubsequence("schema/one-table/repair.sql", "delete its offsets");
  }

  private static ConnectSample ours(Lsn offset, PossibleGap gap) {
    return new ConnectSample(
        "outbox",
        ConnectSample.RUNNING,
        List.of(new ConnectSample.Task(0, ConnectSample.RUNNING, "worker")),
        offset,
        Set.of(),
        new Capture(Map.of(), true),
        null,
        null,
        gap);
  }

  private static ConnectSample connector(String publication, String heartbeat, Lsn offset) {
    return new ConnectSample(
        "outbox",
        ConnectSample.RUNNING,
        List.of(new ConnectSample.Task(0, ConnectSample.RUNNING, "worker")),
        offset,
        Set.of(),
        new Capture(
            Map.of("publication.name", publication, "heartbeat.action.query", heartbeat), false),
        null,
        null,
        null);
  }

  private StandaloneTable table() {
    return new StandaloneTable(
        database,
        "public",
        "outbox",
        new OutboxStatistics(0, 0, look.inserted, 0),
        publications.stream()
            .map(name -> new Publication(name, true, true, true, null, notes))
            .toList(),
        Set.copyOf(publications),
        !publications.isEmpty(),
        Reading.known(WaitingRows.NONE));
  }

  private List<String> watchedSlots() {
    return status.outboxes().stream().map(each -> each.outbox().sample().watch().slot()).toList();
  }

  private List<Condition> run(Duration time, Consumer<Look> change) {
    List<Condition> last = List.of();
    for (Instant end = look.now.plus(time); look.now.isBefore(end); ) {
      last = poll(change);
    }
    return last;
  }

  private List<Condition> pollHealthy() {
    return poll(each -> each.write(MB).consume());
  }

  private List<Condition> poll(Consumer<Look> change) {
    look.now = look.now.plus(Scene.STEP);
    change.accept(look);
    ServerSample seen = look.sample();
    Map<String, ConnectSample> connectors = new HashMap<>(seen.connectors());
    connectors.putAll(otherConnectors);
    ServerSample sample =
        new ServerSample(
            seen.takenAt(),
            seen.postgres(),
            seen.slots(),
            seen.around(),
            configured,
            connectors,
            discovery == null ? Discovery.NONE.with(List.of(table()), Set.of(), false) : discovery);
    ServerStatus server =
        new ServerStatus(
            "shop",
            processor.process(sample, Duration.ZERO).look(),
            null,
            look.now,
            1,
            0,
            List.of());
    status =
        new MonitorStatus(
            look.now, Scene.STEP, List.of(server), List.of(), List.of(), Thresholds.DEFAULTS);
    return status.findings().stream().map(Finding::kind).toList();
  }
}
