package org.outboxconnect.demo;

import java.io.IOException;
import java.io.PrintStream;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import org.HdrHistogram.Histogram;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.stack.EmbeddedStack;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.sql.SqlDatabaseServer;

/** One run of the demo, from an empty folder to the result. Used once, on one thread. */
final class DemoRun {

  private static final Duration LOOK = Duration.ofMillis(100);
  private static final int LARGEST_BATCH = 500;

  /** So many steps at least from no event to all: the kill moment can't fall between two polls. */
  private static final int BATCHES_AT_LEAST = 50;

  private final DemoOptions options;
  private final DemoParts parts;
  private final PrintStream out;
  private final PrintStream err;
  private final Counters counters = Counters.fresh();
  private final Progress progress = counters.progress();
  private final Deadline deadline;

  DemoRun(DemoOptions options, DemoParts parts, PrintStream out, PrintStream err) {
    this.options = options;
    this.parts = parts;
    this.out = out;
    this.err = err;
    this.deadline = new Deadline(options.timeLimit(), progress);
  }

  /**
   * Runs, prints the result line and judges it.
   *
   * @throws Exception if the run can't be finished; what it started is gone then, too
   */
  ExitCode run() throws Exception {
    progress.phase(
        "starting "
            + (options.isPostgres() ? "PostgreSQL" : "the database")
            + (options.relay() == RelayKind.EMBEDDED ? " and Kafka" : ", Kafka and Connect"));
    try (ProgressLine line = ProgressLine.start(progress, err);
        SqlDatabaseServer store = DemoStack.start(options.store());
        DocumentShop documents = DocumentShop.start(options);
        EmbeddedStack stack =
            DemoStack.start(options, documents == null ? Map.of() : documents.relayEnvironment())) {
      progress.phase("applying the schema");
      Shop database =
          documents != null
              ? documents
              : store == null ? createDatabase(stack.postgres()) : new StoreDemoDatabase(store);
      Result result = runKeepingLogsOnFailure(stack, database);
      line.stop();
      ExitCode exitCode = report(result, database);
      if (options.keepRunning()) {
        KeepRunning.untilInterrupted(stack, database, options, err);
      }
      return exitCode;
    }
  }

  private Shop createDatabase(PostgresServer server) throws IOException, SQLException {
    return options.oneTable()
        ? OneTableDatabase.create(server, DemoStack.PASSWORD)
        : FullInstallationDatabase.create(server, DemoStack.PASSWORD, options.relay());
  }

  private Result runKeepingLogsOnFailure(EmbeddedStack stack, Shop database) {
    try {
      return run(stack, database);
    } catch (RuntimeException failure) {
      if (Demo.isEnding()) {
        throw failure;
      }
      stack.copyLogsTo(DemoStack.failureLogs());
      throw new DemoException(
          "%s [Hint: the logs are in %s]".formatted(failure.getMessage(), DemoStack.failureLogs()),
          failure.getCause());
    }
  }

  private Result run(EmbeddedStack stack, Shop database) {
    String bootstrapServers = stack.broker().bootstrapServers();
    int batch = Math.max(1, Math.min(LARGEST_BATCH, options.events() / BATCHES_AT_LEAST));
    Relay relay = relay(stack, database);
    try (OrderTopic topic = new OrderTopic(bootstrapServers);
        OrderWriter writer = new OrderWriter(database, outbox(database), parts, counters);
        OrderConsumer consumer =
            new OrderConsumer(database, parts, counters, bootstrapServers, batch)) {
      writeBeforeTheConnectorExists(writer);
      createConnector(relay, topic);
      consumer.start();
      awaitNoBacklog(database, consumer, topic);
      progress.phase("writing %d events per second".formatted(options.rate()));
      OrderWriter.Writing warmUp = write(writer, options.earlyEvents(), options.warmUpEvents());
      Duration outage = killTheWorker(relay, consumer, topic, database);
      deadline.await("the writer", LOOK, warmUp::done);
      awaitNoBacklog(database, consumer, topic);
      measureLatency(writer);
      awaitTheRelay(database);
      drain(relay, consumer, topic);
      return count(database, consumer.deliveries(), outage);
    }
  }

  private Relay relay(EmbeddedStack stack, Shop database) {
    if (options.relay() == RelayKind.EMBEDDED) {
      return new EmbeddedRelay(stack, database);
    }
    ConnectRelay connector = new ConnectRelay(stack, database, DemoStack.connector(options));
    return options.showsTakeover()
        ? new StandbyRelay(connector, stack.connect(), database)
        : connector;
  }

  private OutboxWriter outbox(Shop database) {
    OutboxWriter.Builder builder =
        OutboxWriter.builder().table(database.outboxTable()).mode(options.mode());
    return (options.oneTable() ? builder.oneTable() : builder).build();
  }

  private void writeBeforeTheConnectorExists(OrderWriter writer) {
    progress.phase("writing before the relay exists");
    OrderWriter.Writing early = writer.start(0, options.earlyEvents(), Duration.ZERO);
    deadline.await("the early events", LOOK, early::done);
    progress.requireHealthy();
  }

  private void createConnector(Relay relay, OrderTopic topic) {
    progress.phase(
        options.showsTakeover() ? "starting the relay and a second worker" : "starting the relay");
    relay.create(deadline);
    progress.phase("waiting for the first event");
    deadline.await("topic " + OrderTopic.NAME, LOOK, topic::exists);
  }

  /** Also returns if events are lost, as soon as the relay has nothing left to send. */
  private void awaitNoBacklog(Shop database, OrderConsumer consumer, OrderTopic topic) {
    progress.phase("waiting for the consumer to catch up");
    String position = database.logPosition();
    deadline.await(
        "the relay to catch up",
        LOOK,
        () ->
            progress.consumedEvents() >= progress.committedEvents()
                || database.relayConfirmed(position));
    Map<TopicPartition, Long> end = topic.end();
    deadline.await("the consumer to catch up", LOOK, () -> consumer.deliveries().reached(end));
  }

  private void measureLatency(OrderWriter writer) {
    progress.phase("measuring latency at %d events per second".formatted(options.rate()));
    counters.latencies().open();
    OrderWriter.Writing measured = write(writer, options.warmUpEvents(), options.events());
    deadline.await("the writer", LOOK, measured::done);
  }

  private OrderWriter.Writing write(OrderWriter writer, int from, int to) {
    return writer.start(from, to, Duration.ofSeconds(1).dividedBy(options.rate()));
  }

  private Duration killTheWorker(
      Relay relay, OrderConsumer consumer, OrderTopic topic, Shop database) {
    if (!options.kill()) {
      return Duration.ZERO;
    }
    KillMoment moment = new KillMoment(options.events());
    Duration outage =
        new Outage(moment, counters, consumer.deliveries(), topic)
            .make(relay, () -> isNothingLeft(database), deadline);
    progress.phase(describeOutage(outage.toMillis()));
    return outage;
  }

  private String describeOutage(long millis) {
    String successor = options.showsTakeover() ? "standby task" : "restarted relay";
    return "the %s took over %d ms after the kill".formatted(successor, millis);
  }

  /**
   * Waits until all is applied, or until the relay says that it has nothing left to send: what is
   * missing then is lost, and waiting longer would only hide it behind a time-out.
   */
  private void awaitTheRelay(Shop database) {
    progress.requireHealthy();
    progress.phase("waiting for the rest");
    String end = database.logPosition();
    deadline.await(
        "the relay to send the rest",
        LOOK,
        () -> (isAllApplied(database) && database.isSettled()) || database.relayConfirmed(end));
  }

  private boolean isNothingLeft(Shop database) {
    return progress.committedEvents() == options.warmUpEvents()
        && isAllApplied(database)
        && database.relayConnected()
        && database.relayConfirmed(database.logPosition());
  }

  private boolean isAllApplied(Shop database) {
    return progress.consumedEvents() >= progress.committedEvents() && database.lost() == 0;
  }

  /** A stopped connector sends no repeat any more, so the topic's end is the end of the run. */
  private void drain(Relay relay, OrderConsumer consumer, OrderTopic topic) {
    progress.phase("draining the topic");
    relay.stop(deadline);
    Map<TopicPartition, Long> end = topic.end();
    deadline.await("the end of the topic", LOOK, () -> consumer.deliveries().reached(end));
    if (options.keepRunning()) {
      relay.resume();
    }
  }

  private Result count(Shop database, Deliveries deliveries, Duration outage) {
    Histogram latencies = counters.latencies().histogram();
    return new Result(
        database.written(),
        deliveries.delivered(),
        database.applied(),
        database.lost(),
        database.duplicatesApplied(),
        database.outOfOrder(),
        database.outboxRows(),
        deliveries.redelivered(),
        outage.toMillis(),
        latencies.getValueAtPercentile(50) / 1000.0,
        latencies.getValueAtPercentile(99) / 1000.0);
  }

  private ExitCode report(Result result, Shop database) {
    Verdict verdict = Verdict.of(options.mode(), result, database.uncommitted());
    verdict.broken().forEach(sentence -> err.println("GUARANTEE VIOLATED. " + sentence));
    if (options.kill()) {
      err.println("Outage: " + describeOutage(result.outageMs()));
    }
    err.println(counters.latencies().summary());
    out.println(result.line());
    out.flush();
    return verdict.exitCode();
  }
}
