package org.outboxconnect.connect;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.config.ConfigValue;
import org.apache.kafka.connect.connector.Task;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.apache.kafka.connect.source.SourceConnector;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.JdbcDriver;
import org.outboxconnect.connect.internal.MaskedErrors;
import org.outboxconnect.connect.internal.delivery.restart.RestartChannel;
import org.outboxconnect.connect.internal.delivery.restart.StandingRestart;
import org.outboxconnect.connect.internal.delivery.restart.StoreRestarts;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.postgresql.internal.PostgresStore;
import org.outboxconnect.postgresql.internal.Problem;
import org.outboxconnect.postgresql.internal.Reports;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.smt.internal.plugin.PluginVersion;
import org.outboxconnect.smt.internal.plugin.SingleRelease;

/**
 * Relays the events of an outbox table to Kafka by querying the table. This connector is meant for
 * databases without logical replication. The connector marks the published events in the table, so
 * it does not need Connect's offsets.
 *
 * <p>The tasks share the work by dividing the buckets among themselves. A <i>bucket</i> is one of
 * the 64 groups into which the aggregates are divided.
 */
public final class PollingOutboxSource extends SourceConnector {

  static final String OVERVIEW_DOC =
      """
      Polls an outbox table for unpublished rows, sends them, and sets `published_at` once the \
      broker has acknowledged them. Use it where logical replication is unavailable. The key, \
      value and headers of its records equal those of the CDC relay. \
      [Polling](../guides/embedded-relay.md#in-kafka-connect) describes the setup. With `database.url` it relays from \
      [MySQL and other SQL databases](../guides/other-sql-databases.md), where leases replace the \
      locks and sessions that are described here.

      **Delivery.** Every committed event is delivered at least once, in whatever order \
      transactions commit. After a crash, each task can redeliver up to `batch.size` times \
      `batches.in.flight` events. On PostgreSQL, an aggregate's events arrive in \
      [commit order](../guarantees.md#commit-order). In another SQL database, writers must \
      [lock the aggregate's row first](../guarantees.md#when-to-lock-first).

      **Tasks.** Each aggregate belongs to one of 64 buckets, and each bucket to one task, whose \
      session holds its advisory lock. You can change `tasks.max` at any time.

      **Parking.** An event that cannot be sent is recorded with a reason in the table \
      `<outbox>_parked`. `park.policy` decides whether later events of its aggregate wait; other \
      aggregates are not affected. [Retry or discard \
      it](../operations/undeliverable-events.md#parked-events) with `outboxctl parked`, or with \
      `outbox_release` and `outbox_discard`.

      - An event that violates a rule of [`OutboxGuard`](OutboxGuard.md) is parked without being \
      sent.
      - An event that Kafka rejects as too large or invalid, or that an SMT drops, is retried \
      individually after 1, 2, 4 seconds and so on, up to `park.attempts` times. This needs \
      `errors.tolerance=all`, which loses nothing here because only an acknowledgement marks an \
      event. With `none`, the task fails instead.
      - Any other rejection, such as a denied `WRITE`, is an \
      [outage](../operations/undeliverable-events.md#outages). It parks nothing and uses no \
      attempts.
      - An event larger than any that its topic has accepted is sent individually, so later events \
      cannot arrive before it. On an exactly-once worker, a rejection parks it immediately and \
      restarts the task; see [topic limits](../operations/undeliverable-events.md#topic-limits). \
      After other rejections, events that were already in flight can arrive first.
      - A topic that Connect cannot create is an outage too, and costs a task restart. To park \
      such events instead, list the types that have a topic in `aggregate.types`.
      - An event that fails in an SMT or a converter is parked, and \
      [retried automatically](../operations/undeliverable-events.md#automatic-retries).
      - Each failed attempt counts as a [publish error](sql.md#publish-errors) in `outbox_status`.
      - At about 10,000 unsendable events, a task logs an error and stops reading new events of \
      any aggregate until some are retried or discarded.

      **Sequence resets.** A running task continues after `TRUNCATE … RESTART IDENTITY`, `ALTER \
      SEQUENCE … RESTART` and `setval`. Events are sent in the order of their positions, so let \
      the relay catch up before you lower the sequence. If the sequence regains its previous value \
      between a `setval` and the next poll, events with reused positions can arrive out of order \
      and up to 10 seconds late.

      **Checks.** Every 10 seconds, a task checks the table, its index, its sequence and the \
      privileges. If a check fails or the table is missing, the task logs a warning, sends nothing \
      and retries for one minute. Then it fails with the cause. It continues with a table that is \
      dropped and recreated within that minute.

      **Failover.** These guarantees survive a failover with synchronous replication, for which \
      the relay waits even if writers do not. With asynchronous replication, consumers may have \
      received events whose transactions the new primary lacks.

      **Long transactions** do not block other events, but they prevent VACUUM from removing \
      published rows from the index. One query every ten seconds scans all rows published since \
      the oldest transaction began. Every query does so while a transaction that has written to \
      the outbox stays open. `query-time-us-total` shows this early, and the alert \
      `OutboxOldestUnpublishedTooOld` fires when events are late.

      **Sessions.** A task needs its own session on the primary. A proxy works if it passes the \
      startup options and keeps one server session per connection; a transaction pooler does not. \
      If a worker freezes, the database closes its sessions after `session.timeout.ms`, and the \
      tasks that Connect starts on another worker take over. When the frozen worker resumes, it \
      can still send the events that it had already read. These are duplicates and can follow \
      later events.

      **Metrics**, in the worker's group `plugins` with the tags `connector` and `task`: \
      `events-sent-total`, `events-published-total`, `events-refused-total`, \
      `events-parked-total`, `sessions-opened-total`, `queries-total` and `query-time-us-total`, \
      the total time of those queries.
      """;

  private volatile Map<String, String> settings = Map.of();
  private volatile @Nullable StandingRestart restart;
  private Runnable stopListening = () -> {};

  /** Called by Connect. */
  public PollingOutboxSource() {}

  @Override
  public void start(Map<String, String> given) {
    SingleRelease.require();
    settings = Map.copyOf(given);
    if (context == null) {
      return;
    }
    StandingRestart standing =
        new StandingRestart(
            String.valueOf(given.get("name")), Ticker.SYSTEM, context::requestTaskReconfiguration);
    restart = standing;
    if (given.get(DatabaseSettings.URL_CONFIG) == null) {
      RestartChannel channel =
          new RestartChannel(given, () -> new DatabaseSettings(new PollingConfig(given)).open());
      channel.listen(standing);
      stopListening = channel::close;
    } else {
      StoreRestarts channel = new StoreRestarts(given, new PollingConfig(given).urlStore());
      channel.listen(standing);
      stopListening = channel::close;
    }
  }

  private static PostgresStore postgresStore(PollingConfig config) {
    return config.store(
        new Reports(new DatabaseSettings(config), null), PostgresStore.CHECK_INTERVAL);
  }

  /**
   * Gives each task its share of the buckets. There are never more tasks than buckets, because a
   * task without a bucket would have nothing to do.
   */
  @Override
  public List<Map<String, String>> taskConfigs(int maxTasks) {
    int count = Math.min(maxTasks, StoreSession.BUCKETS);
    StandingRestart standing = restart;
    Map<String, String> ofRestart = standing == null ? Map.of() : standing.settingsOfTasks(count);
    List<Map<String, String>> tasks = new ArrayList<>();
    for (int index = 0; index < count; index++) {
      Map<String, String> task = new HashMap<>(settings);
      task.putAll(ofRestart);
      task.put(PollingOutboxTask.INDEX, Integer.toString(index));
      task.put(PollingOutboxTask.COUNT, Integer.toString(count));
      tasks.add(task);
    }
    return tasks;
  }

  /**
   * Validates the settings and, if they are valid, connects to the database. It checks the server,
   * the login, and the table with its columns, index and privileges. Each problem is reported on
   * the configuration key that it concerns.
   */
  @Override
  public Config validate(Map<String, String> given) {
    Config result = validateOffline(given);
    try {
      SingleRelease.require();
      if (given.get(DatabaseSettings.URL_CONFIG) == null) {
        JdbcDriver.require();
      }
    } catch (ConnectException e) {
      ConfigValue connectorClass = new ConfigValue("connector.class");
      connectorClass.addErrorMessage(e.getMessage());
      result.configValues().add(connectorClass);
    }
    if (isValid(result)) {
      databaseProblems(given).forEach(problem -> report(problem, result.configValues()));
    }
    return MaskedErrors.explain(result, given);
  }

  /**
   * The part of {@link #validate} that needs no database. Thread-safe.
   *
   * @param given the connector's settings
   * @return the errors of each key
   */
  public Config validateOffline(Map<String, String> given) {
    Config result = super.validate(given);
    PollingConfig.combinationErrors(given)
        .forEach((key, error) -> report(new Problem(key, error), result.configValues()));
    PollingConfig.unknownKeys(given)
        .forEach((key, hint) ->
            result
                .configValues()
                .add(new ConfigValue(key, null, List.of(), List.of("Unknown: " + hint))));
    if (isValid(result)) {
      try {
        new PollingConfig(given).rules();
      } catch (ConfigException e) {
        report(
            new Problem("aggregate.types", String.valueOf(e.getMessage())), result.configValues());
      }
    }
    return result;
  }

  private static boolean isValid(Config result) {
    return result.configValues().stream().allMatch(value -> value.errorMessages().isEmpty());
  }

  private static List<Problem> databaseProblems(Map<String, String> given) {
    PollingConfig config = new PollingConfig(given);
    if (config.hasUrl()) {
      try (OutboxStore store = config.urlStore()) {
        store.open().close();
        return List.of();
      } catch (StoreException | ConnectException e) {
        return List.of(new Problem(DatabaseSettings.URL_CONFIG, String.valueOf(e.getMessage())));
      }
    }
    PostgresStore store = postgresStore(config);
    List<Problem> problems = store.problems();
    return problems.isEmpty() && given.get(ExplicitTopics.KEY) == null
        ? store.omittedTopics()
        : problems;
  }

  private static void report(Problem problem, List<ConfigValue> values) {
    values.stream()
        .filter(value -> value.name().equals(problem.key()))
        .forEach(value -> value.addErrorMessage(problem.text()));
  }

  /**
   * Reports that exactly-once is unsupported. A task would have to send records to Kafka and mark
   * their rows in one transaction, which is impossible.
   */
  @Override
  public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> given) {
    return ExactlyOnceSupport.UNSUPPORTED;
  }

  /**
   * Accepts a request to delete the connector's offsets. The deletion has no effect on delivery,
   * because the outbox table records which events are published.
   *
   * @throws ConnectException if the request sets an offset, because the connector would ignore that
   *     offset
   */
  @Override
  public boolean alterOffsets(
      Map<String, String> given, Map<Map<String, ?>, @Nullable Map<String, ?>> offsets) {
    if (offsets.values().stream().anyMatch(offset -> offset != null)) {
      throw new ConnectException(
          "This connector does not use offsets: column published_at records what is published. [Hint: to republish events, use outboxctl replay, or run this as the table's owner with your own condition: UPDATE %s SET published_at = NULL WHERE aggregate_type = 'order' AND aggregate_id = '42']"
              .formatted(new PollingConfig(given).table()));
    }
    return true;
  }

  @Override
  public void stop() {
    stopListening.run();
  }

  @Override
  public Class<? extends Task> taskClass() {
    return PollingOutboxTask.class;
  }

  @Override
  public ConfigDef config() {
    return PollingConfig.CONFIG_DEF;
  }

  @Override
  public String version() {
    return PluginVersion.current();
  }
}
