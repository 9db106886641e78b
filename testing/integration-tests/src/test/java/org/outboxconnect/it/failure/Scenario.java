package org.outboxconnect.it.failure;

import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.process.Wait;

/**
 * Writers, faults and a consumer on a pipeline whose connector runs, and the verdict. Several may
 * follow one another on the same pipeline, each with topics, effects and aggregates of its own.
 */
final class Scenario implements AutoCloseable {

  private static final Duration PROGRESS = Duration.ofMinutes(2);
  private static final Duration LAST_EVENT = Duration.ofSeconds(90);
  private static final Duration STRAGGLERS = Duration.ofSeconds(10);

  private static final int AFTERWARDS = 300;

  private final CdcPipeline pipeline;
  private final String name;
  private final Plan plan;
  private final Database database;
  private final Ledger ledger = new Ledger();
  private final Load load;
  private final Consumption consumption;
  private final Operator operator;
  private int otherWriters;
  private int otherTypes;

  private Scenario(CdcPipeline pipeline, String name, Plan plan) {
    this.pipeline = pipeline;
    this.name = name;
    this.plan = plan;
    this.database = new Database(pipeline);
    this.load = new Load(plan, database, ledger, types(name));
    this.consumption =
        new Consumption(
            database,
            pipeline.stack().broker().bootstrapServers(),
            name,
            !plan.hasOperatorActions());
    this.operator = new Operator(pipeline, ledger, load, consumption);
  }

  private static List<String> types(String name) {
    return List.of(name + "-order", name + "-cart");
  }

  /** Makes the tables that the verdict needs; once on each pipeline. */
  static void prepare(CdcPipeline pipeline) throws SQLException {
    pipeline.run(
        "CREATE TABLE transactions (mark uuid PRIMARY KEY)",
        "GRANT INSERT ON transactions TO " + CdcPipeline.SERVICE,
        "GRANT USAGE ON SCHEMA sales TO " + CdcPipeline.SERVICE,
        "CREATE TABLE effects (consumer text, event_id uuid)");
  }

  /** Runs a whole plan and returns what it came to. */
  static Outcome run(CdcPipeline pipeline, String name, Plan plan) throws Exception {
    try (Scenario scenario = start(pipeline, name, plan)) {
      scenario.strikeAll();
      return scenario.finish();
    }
  }

  /** Starts writers and consumer. */
  static Scenario start(CdcPipeline pipeline, String name, Plan plan) {
    System.out.println("[failure] %s %s".formatted(name, plan));
    Scenario scenario = new Scenario(pipeline, name, plan);
    scenario.consumption.start();
    scenario.load.start();

    return scenario;
  }

  CdcPipeline pipeline() {
    return pipeline;
  }

  Database database() {
    return database;
  }

  Operator operator() {
    return operator;
  }

  Load load() {
    return load;
  }

  /** Where a test tells what it has written by itself. */
  Ledger ledger() {
    return ledger;
  }

  int committed() {
    return ledger.committedEvents();
  }

  /** The aggregate types of this scenario. */
  List<String> types() {
    return types(name);
  }

  /** An aggregate type of this scenario that nobody has used yet. */
  String newType() {
    return name + "-type" + ++otherTypes;
  }

  /** One more service; its aggregates are those of no other one. */
  EventWriter anotherWriter(OutboxMode mode) {
    return new EventWriter(database, ledger, mode, types(name), plan.writers().size());
  }

  /** A service of this outbox with aggregates that nobody has used yet. */
  EventWriter newWriter(OutboxMode mode, String table) {
    int number = plan.writers().size() + ++otherWriters;
    return new EventWriter(database, ledger, mode, types(name), number, table);
  }

  /** All faults of the plan, each at its time. */
  void strikeAll() throws Exception {
    try {
      for (Plan.Strike strike : plan.strikes()) {
        awaitCommits(strike.afterEvents());
        awaitArrival();
        long begin = System.nanoTime();
        String proof = strike.fault().strike(this);
        System.out.println(
            "[failure] %s: %s (%d ms)"
                .formatted(
                    strike.fault().title(),
                    proof,
                    Duration.ofNanos(System.nanoTime() - begin).toMillis()));
      }
      awaitCommits(AFTERWARDS);
    } catch (Exception | AssertionError failure) {
      throw new AssertionError("Failed while striking, with " + plan, failure);
    }
  }

  /** Returns when so many more events have been committed: the writers go on. */
  void awaitCommits(int more) {
    int goal = ledger.committedEvents() + more;
    Wait.require(
        "%d more commits".formatted(more),
        PROGRESS,
        () -> {
          load.requireHealthy();
          load.keepFullRate();
          return ledger.committedEvents() >= goal;
        });
  }

  /** Returns when an event that is written from now on has arrived. */
  void awaitArrival() throws Exception {
    awaitCommits(1);
    consumption.requireHealthy();
    awaitAll("an event", PROGRESS, Set.of(ledger.last().id()));
  }

  /** Records so far. */
  int arrived() {
    return consumption.arrived();
  }

  /** Stops the writers, waits for what they wrote, and throws if anything is wrong. */
  Outcome finish() throws Exception {
    load.finish();
    Ledger.Entries entries = ledger.entries();
    Set<UUID> last = lastOfEachAggregate(entries);
    boolean drained = awaitWhileSomethingArrives(last);
    Set<UUID> all = ledger.expected();
    Wait.until(STRAGGLERS, () -> hasAll(all));
    if (plan.hasOperatorActions()) {
      operator.requireMarkedRowsDelivered();
    }
    consumption.close();
    requireNothing(drained ? "" : " (the last events did not arrive in time)", entries);
    awaitSettled();
    Outcome outcome = outcome(entries);
    System.out.println("[failure] " + outcome);
    return outcome;
  }

  private void awaitSettled() {
    String pending =
        "SELECT 1 FROM outbox WHERE published_at IS NULL AND starts_with(aggregate_type, '%s-') LIMIT 1"
            .formatted(name);
    Wait.require(
        "the rows to be settled",
        LAST_EVENT,
        () -> pipeline.texts(database.primary(), pending).isEmpty());
  }

  private boolean awaitWhileSomethingArrives(Set<UUID> ids) {
    int arrived;
    do {
      arrived = consumption.applied();
      if (Wait.until(LAST_EVENT, () -> hasAll(ids))) {
        return true;
      }
    } while (consumption.applied() > arrived);
    return false;
  }

  private void requireNothing(String remark, Ledger.Entries entries) throws Exception {
    consumption.requireHealthy();
    Checker checker = new Checker(entries);
    Optional<Difference> found = checker.delivery(consumption.records());
    if (found.isEmpty() && !plan.hasOperatorActions()) {
      found = checker.effect(consumption.effects());
    }
    if (found.isPresent()) {
      throw new AssertionError("%s%s; %s".formatted(found.get(), remark, plan));
    }
  }

  private Outcome outcome(Ledger.Entries entries) {
    return new Outcome(
        entries.committed().size(),
        entries.rolledBack().size(),
        consumption.arrived() - consumption.applied(),
        load.inDoubt(),
        consumption.longestSilence(),
        new Checker(entries).losses(consumption.records()));
  }

  private void awaitAll(String what, Duration deadline, Set<UUID> ids) {
    Wait.require("%s to arrive".formatted(what), deadline, () -> hasAll(ids));
  }

  private boolean hasAll(Set<UUID> ids) {
    return ids.stream().allMatch(consumption::has);
  }

  private static Set<UUID> lastOfEachAggregate(Ledger.Entries entries) {
    Map<Aggregate, UUID> last = new HashMap<>();
    entries.committed().stream()
        .filter(event -> !entries.excused().containsKey(event.id()))
        .forEach(event -> last.put(event.aggregate(), event.id()));
    return Set.copyOf(last.values());
  }

  @Override
  public void close() {
    load.close();
    operator.close();
    consumption.close();
  }
}
