package org.outboxconnect.diagnosis.internal.status;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.outboxconnect.contract.internal.postgresql.GapNotes;
import org.outboxconnect.diagnosis.internal.history.SlotPoint;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.OutboxRules;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.Archiver;
import org.outboxconnect.diagnosis.internal.sample.DeadLetters;
import org.outboxconnect.diagnosis.internal.sample.Discovery;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.OpenTransactions;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.OutboxStatistics;
import org.outboxconnect.diagnosis.internal.sample.Publication;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.ServerIdentity;
import org.outboxconnect.diagnosis.internal.sample.ServerPosition;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.Settings;
import org.outboxconnect.diagnosis.internal.sample.SlotStatistics;
import org.outboxconnect.diagnosis.internal.sample.Surroundings;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.diagnosis.internal.sample.WalDirectory;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/** A server with its slots; up, a primary, and seen 4 seconds ago unless told otherwise. */
public final class ServerBuilder {

  public static final Instant NOW = Instant.parse("2026-11-30T12:00:00Z");

  final String name;
  private List<SlotBuilder> slots = List.of();
  private Instant lookedAt = NOW.minusSeconds(4);
  private Reading.Unknown<ServerSample> failure;
  private boolean seen = true;
  private List<String> taskConnections = List.of();
  private boolean standby;
  private boolean plainRole;
  private long identifier;
  private Discovery discovery = Discovery.NONE;
  private final List<OutboxStatus> outboxes = new ArrayList<>();
  private final List<ServerStatus.Event> events = new ArrayList<>();

  private ServerBuilder(String name) {
    this.name = name;
    this.identifier = name.hashCode() & 0xFFFFL;
  }

  public static ServerBuilder aServer(String name) {
    return new ServerBuilder(name);
  }

  public ServerBuilder with(SlotBuilder... slots) {
    this.slots = Arrays.asList(slots);
    return this;
  }

  public ServerBuilder connectedBy(String... applicationNames) {
    taskConnections = List.of(applicationNames);
    return this;
  }

  public ServerBuilder seenAgo(Duration age) {
    lookedAt = NOW.minus(age);
    return this;
  }

  public ServerBuilder failing(String detail) {
    failure = new Reading.Unknown<>(Reason.FAILED, detail);
    return this;
  }

  public ServerBuilder neverSeen() {
    seen = false;
    return this;
  }

  public ServerBuilder standby() {
    standby = true;
    return this;
  }

  public ServerBuilder seenByAPlainRole() {
    plainRole = true;
    return this;
  }

  /** The same server by another of its databases. */
  public ServerBuilder sameAs(ServerBuilder other) {
    identifier = other.identifier;
    return this;
  }

  public ServerBuilder outbox(String table, String slot, Duration oldest, long rows) {
    return outbox(table, OutboxMode.RETAINED, slot, Reading.known(new WaitingRows(rows, oldest)));
  }

  /** Whose relay polls; without an age nothing can be read. */
  public ServerBuilder polled(String table, Duration oldest) {
    return outbox(
        table,
        OutboxMode.POLLING,
        null,
        oldest == null
            ? Reading.unknown(Reason.MISSING_PRIVILEGE, "outbox_monitor")
            : Reading.known(new WaitingRows(oldest.isZero() ? 0 : 3, oldest)));
  }

  /** A one-table setup with rows that stayed. */
  public ServerBuilder keeping(String table, String slot, Duration oldest, long rows) {
    return outbox(table, OutboxMode.ONE_TABLE, slot, Reading.known(new WaitingRows(rows, oldest)));
  }

  private ServerBuilder outbox(
      String table, OutboxMode mode, String slot, Reading<WaitingRows> waiting) {
    OutboxSample sample =
        new OutboxSample(
            new OutboxWatch("public", table, mode, slot, "outbox"),
            Reading.known(new Publication("outbox", true, true, true, null, GapNotes.NONE)),
            Reading.known(new OutboxStatistics(120_000, 300, 4_000_000, 3_880_000)),
            waiting,
            null,
            null);
    Duration oldest = waiting.value().map(WaitingRows::oldest).orElse(null);
    outboxes.add(OutboxStatuses.of(sample, oldest));
    return this;
  }

  /** A polled outbox with a row in outbox_status that has one parked event. */
  public ServerBuilder parking(String table) {
    Duration age = Duration.ofSeconds(90);
    RelayStatus status =
        new RelayStatus(
            "public",
            "public." + table,
            "polling",
            List.of("outbox"),
            age,
            Duration.ZERO,
            null,
            new RelayStatus.Parked(1, "0193a5c4-7e21-7b3a-9c55-3f1d2a6b8e40", "size", false),
            new RelayStatus.Errors(3, "RecordTooLargeException", Duration.ofMinutes(9)),
            0,
            null,
            null,
            null,
            List.of(),
            "",
            new RelayStatus.Pending(0L, 16_384L),
            true);
    OutboxSample sample =
        new OutboxSample(
            new OutboxWatch("public", table, OutboxMode.POLLING, null, null),
            Reading.unknown(Reason.NOT_APPLICABLE, ""),
            Reading.known(new OutboxStatistics(900, 0, 900, 0)),
            Reading.known(new WaitingRows(1, age)),
            status,
            null);
    OutboxRules rules =
        new OutboxRules(sample, age, List.of(), Thresholds.DEFAULTS, null, Commands.UNKNOWN);
    outboxes.add(new OutboxStatus(sample, age, false, rules.diagnoses()));
    return this;
  }

  public ServerBuilder deadLetters(String consumer, long count) {
    discovery =
        new Discovery(
            false,
            Discovery.NONE.outboxes(),
            Reading.known(
                List.of(new DeadLetters("public", consumer, count, Duration.ofMinutes(20), false))),
            null);
    return this;
  }

  public ServerBuilder event(Duration ago, String kind, String text) {
    events.add(new ServerStatus.Event(NOW.minus(ago), kind, text));
    return this;
  }

  public ServerStatus build() {
    return new ServerStatus(
        name,
        seen ? look() : null,
        failure,
        seen || failure != null ? NOW.minusSeconds(4) : null,
        seen ? 5_760 : 0,
        failure == null ? 0 : 12,
        events);
  }

  private Look look() {
    Map<String, List<SlotPoint>> trends =
        slots.stream().collect(Collectors.toMap(slot -> slot.name, slot -> slot.trend(lookedAt)));
    return new Look(
        sample(),
        slots.stream().map(SlotBuilder::assessment).toList(),
        trends,
        outboxes,
        7 * SlotBuilder.GIB,
        Duration.ofMillis(9),
        Commands.UNKNOWN);
  }

  private ServerSample sample() {
    return new ServerSample(
        lookedAt,
        new ServerSample.Postgres(
            180_004,
            new ServerPosition(standby, new Lsn(SlotBuilder.HEAD), new Lsn(SlotBuilder.HEAD))),
        slots.stream().filter(SlotBuilder::isPresent).map(SlotBuilder::sample).toList(),
        around(),
        outboxes.stream().map(OutboxStatus::sample).toList(),
        Map.of(),
        discovery);
  }

  private Surroundings around() {
    Map<String, SlotStatistics> statistics =
        slots.stream().collect(Collectors.toMap(slot -> slot.name, SlotBuilder::statistics));
    return new Surroundings(
        Reading.known(new ServerIdentity(identifier, 3, Instant.parse("2026-11-01T06:30:00Z"))),
        Reading.known(new Settings(Map.of())),
        Reading.known(Duration.ofMinutes(2)),
        plainRole
            ? Reading.unknown(Reason.MISSING_PRIVILEGE, "grant pg_read_all_stats")
            : writers(),
        Reading.known(new OpenTransactions(0, null)),
        Reading.known(statistics),
        Reading.known(new Archiver(100, 0, Duration.ofMinutes(1), null, null)),
        plainRole
            ? Reading.unknown(Reason.MISSING_PRIVILEGE, "grant pg_monitor")
            : Reading.known(new WalDirectory(320, 5 * SlotBuilder.GIB)),
        Reading.unknown(Reason.NOT_APPLICABLE, "not read"),
        Reading.known(taskConnections));
  }

  private static Reading<OpenTransactions> writers() {
    return Reading.known(
        new OpenTransactions(
            1, new OpenTransactions.Oldest(Duration.ofSeconds(14), "app", "812 psql")));
  }
}
