package org.outboxconnect.it.comparison;

import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import org.assertj.core.api.SoftAssertions;
import org.outboxconnect.it.cdc.ConnectorTasks;
import org.outboxconnect.it.failure.Aggregate;
import org.outboxconnect.stack.connect.ConnectorStatus;
import org.outboxconnect.stack.process.Wait;

/** Runs one situation, with a new database, new topics and new connectors. */
final class Trial implements AutoCloseable {

  private static final Duration STRAGGLERS = Duration.ofSeconds(3);

  private final Deque<AutoCloseable> parts = new ArrayDeque<>();
  private final SoftAssertions softly = new SoftAssertions();
  private final Servers servers;
  private final Situation situation;
  private final Database database;
  private final Service service;
  private final Side ours;
  private final Side debezium;

  Trial(Servers servers, Situation situation) {
    String name = situation.getClass().getSimpleName().toLowerCase(Locale.ROOT);
    this.servers = servers;
    this.situation = situation;
    this.database = new Database(servers.postgres(), name);
    this.service = new Service(database);
    this.ours = new Side(servers.ourWorkers(), Connectors.ours(), name);
    this.debezium = new Side(servers.debeziumWorkers(), Connectors.debezium(), name);
  }

  Result run() throws Exception {
    log(situation.getClass().getSimpleName());
    start();
    Instant start = Instant.now();
    log("Both sides are delivering");
    situation.strike(this);
    Instant end = Instant.now();
    log("The fault has ended, or needs an operator");
    callOperators();
    awaitRecovery(end);
    situation.verify(this);
    return new Result(
        situation.title(),
        Outcome.of(ours, service, situation.healthyPartitions(), start, end),
        Outcome.of(debezium, service, situation.healthyPartitions(), start, end));
  }

  private void start() throws Exception {
    database.create();
    parts.push(database);
    parts.push(servers::repair);
    for (Side side : sides()) {
      side.prepare(servers, situation);
    }
    situation.prepare(this);
    for (Side side : sides()) {
      parts.push(side);
      side.start(servers.brokers());
    }
    database.await("count(*) = 2 FROM pg_stat_replication WHERE state = 'streaming'");
    Instant now = Instant.now();
    parts.push(service);
    service.start();
    for (Side side : sides()) {
      Wait.require(
          "the first events and offsets of " + side.name(),
          GENEROUS,
          () -> hasCaughtUp(side, now) && side.hasStoredOffset());
    }
  }

  /** Closes a resource at the end of the trial, before those that were started earlier. */
  <T extends AutoCloseable> T own(T part) {
    parts.push(part);
    return part;
  }

  /** Operators begin when the fault has ended, unless a situation calls them earlier. */
  void callOperators() {
    ours.operator().follow(situation.ourRunbook(this));
    debezium.operator().follow(situation.debeziumRunbook(this));
  }

  private void awaitRecovery(Instant end) throws Exception {
    if (!Wait.until(situation.patience(), () -> haveCaughtUp(end))) {
      softly.fail("A side has not caught up within %s. %s", situation.patience(), describe());
      service.close();
      return;
    }
    service.close();
    List<Service.Commit> commits = service.commits();
    List<Service.Commit> last =
        commits.subList(commits.size() - Service.AGGREGATES.size(), commits.size());
    if (!Wait.until(GENEROUS, () -> haveDelivered(last))) {
      softly.fail("The last events have not arrived. %s", describe());
    }
    Wait.until(STRAGGLERS, () -> haveDelivered(commits));
  }

  /** Whether both sides have delivered an event of each aggregate that is newer than this. */
  boolean haveCaughtUp(Instant time) {
    return sides().stream().allMatch(side -> hasCaughtUp(side, time));
  }

  private boolean hasCaughtUp(Side side, Instant time) {
    Set<Aggregate> delivered = aggregatesDeliveredSince(side, side.operator().lastCommandOr(time));
    return delivered.containsAll(Service.AGGREGATES) && !side.operator().isBusy();
  }

  /** Whether both sides have delivered these events, except those that they have given up. */
  boolean haveDelivered(List<Service.Commit> commits) {
    for (Side side : sides()) {
      Set<UUID> givenUp = side.operator().givenUp();
      if (!commits.stream().allMatch(c -> side.hasDelivered(c) || givenUp.contains(c.id()))) {
        return false;
      }
    }
    return true;
  }

  /** The events that were committed after this time and have arrived. */
  List<Service.Commit> deliveredSince(Side side, Instant time) {
    return service.commits().stream()
        .filter(commit -> commit.at().isAfter(time) && side.hasDelivered(commit))
        .toList();
  }

  /** The aggregates of these events. */
  Set<Aggregate> aggregatesDeliveredSince(Side side, Instant time) {
    return deliveredSince(side, time).stream()
        .map(Service.Commit::aggregate)
        .collect(Collectors.toSet());
  }

  /** Waits for the stated length of a fault, and logs the state at its end. */
  void letFaultLast(Duration length) throws SQLException {
    Wait.until(length, () -> false);
    log(describe());
  }

  /** The state of both sides, for the log. */
  String describe() throws SQLException {
    StringBuilder text = new StringBuilder();
    for (Side side : sides()) {
      ConnectorStatus status = side.rest().status(side.name());
      text.append(
          "%n  %s: %d events are waiting, tasks %s %s"
              .formatted(
                  side.name(),
                  service.commits().stream().filter(commit -> !side.hasDelivered(commit)).count(),
                  status.tasks().stream().map(ConnectorStatus.Task::state).toList(),
                  status.traces().lines().findFirst().orElse("")));
    }
    String held =
        "SELECT (topic, state, reason, count(*)) FROM outbox_held GROUP BY topic, state, reason";
    String status = "SELECT (problem_code, problem, last_publish_error) FROM outbox_status";
    return "%s%n  outbox_held: %s%n  outbox_status: %s"
        .formatted(text, database.texts(held), database.texts(status));
  }

  /** For expectations whose failure should not end the measurement. */
  SoftAssertions softly() {
    return softly;
  }

  Servers servers() {
    return servers;
  }

  Database database() {
    return database;
  }

  Service service() {
    return service;
  }

  Side ours() {
    return ours;
  }

  Side debezium() {
    return debezium;
  }

  ConnectorTasks tasksOf(Side side) {
    return new ConnectorTasks(side.workers().cluster(), side.name(), database::texts);
  }

  List<Side> sides() {
    return List.of(ours, debezium);
  }

  static void log(String line) {
    System.out.printf("[comparison] %s %s%n", Instant.now(), line);
  }

  @Override
  public void close() {
    Parts.closeAll(parts);
  }
}
