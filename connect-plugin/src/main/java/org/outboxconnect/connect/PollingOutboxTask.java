package org.outboxconnect.connect;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.TaskMetrics;
import org.outboxconnect.connect.internal.delivery.Delivery;
import org.outboxconnect.connect.internal.delivery.EventSource;
import org.outboxconnect.connect.internal.delivery.Feedback;
import org.outboxconnect.connect.internal.delivery.WorkerSetup;
import org.outboxconnect.connect.internal.delivery.policy.Observation.Parking;
import org.outboxconnect.connect.internal.delivery.restart.RestartChannel;
import org.outboxconnect.connect.internal.delivery.restart.StoreRestarts;
import org.outboxconnect.postgresql.internal.PostgresSession;
import org.outboxconnect.postgresql.internal.PostgresStore;
import org.outboxconnect.postgresql.internal.Reports;
import org.outboxconnect.relay.internal.engine.Buckets;
import org.outboxconnect.relay.internal.engine.Engine;
import org.outboxconnect.relay.internal.engine.Refusal;
import org.outboxconnect.relay.internal.engine.Sender;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.smt.internal.plugin.PluginVersion;
import org.outboxconnect.smt.internal.plugin.SingleRelease;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One task of {@link PollingOutboxSource}. For each database session, the task runs an {@link
 * Engine}. The engine is the polling loop, which reads events and marks them as published.
 *
 * <p>Several threads use the task, so it needs synchronization: Connect calls {@code commitRecord}
 * on the producer's thread, and may call {@code stop} on any thread.
 */
public final class PollingOutboxTask extends SourceTask {

  static final String INDEX = "task.index";
  static final String COUNT = "task.count";

  private static final Logger LOG = LoggerFactory.getLogger(PollingOutboxTask.class);

  /** The pause between two attempts to open a database session. */
  private static final long PAUSE_MILLIS = 1_000;

  private final WorkerSetup worker = new WorkerSetup();
  private final RelayCounters counters = new RelayCounters();
  private final IdleMarker idleMarker = new IdleMarker(this, this::warnOfRedelivery);
  private final Duration checkInterval;
  private final Duration gracePeriod;
  private PollingConfig config;
  private int index;
  private int count;
  private boolean toleratesRefusals;
  private volatile @Nullable Delivery delivery;
  private OutboxStore store;
  private @Nullable Engine engine;
  private boolean isDisconnected;
  private boolean hasRelayed;
  private @Nullable Long unusableSinceNanos;

  /** Called by Connect. */
  public PollingOutboxTask() {
    this(PostgresStore.CHECK_INTERVAL, Duration.ofMinutes(1));
  }

  /**
   * Creates a task with the given intervals instead of the default ones.
   *
   * @param checkInterval how often the task checks that the outbox table is usable. At the same
   *     interval, the task searches the whole table for unpublished events, whereas its other
   *     queries continue from the last position read.
   * @param gracePeriod how long a running task waits for its table to become usable again
   */
  PollingOutboxTask(Duration checkInterval, Duration gracePeriod) {
    this.checkInterval = checkInterval;
    this.gracePeriod = gracePeriod;
  }

  @Override
  public void start(Map<String, String> settings) {
    SingleRelease.require();
    config = new PollingConfig(settings);
    index = Integer.parseInt(settings.get(INDEX));
    count = Integer.parseInt(settings.get(COUNT));
    TaskMetrics.register(counters.all, context);
    toleratesRefusals =
        settings.getOrDefault("errors.tolerance", "").strip().equalsIgnoreCase("all");
    if (config.hasUrl()) {
      store = config.urlStore();
      StoreRestarts restarts = new StoreRestarts(settings, store);
      restarts.answer(settings, index);
      startDelivery(settings, Feedback.of(store, restarts));
    } else {
      DatabaseSettings database = new DatabaseSettings(config);
      Reports reports = new Reports(database, null);
      PostgresStore postgres = config.store(reports, checkInterval);
      store = postgres;
      RestartChannel restarts = new RestartChannel(settings, database);
      restarts.answer(settings, index);
      startDelivery(settings, Feedback.of(reports, restarts));
      postgres.tryToRegister();
    }
  }

  private void startDelivery(Map<String, String> settings, Feedback feedback) {
    delivery =
        worker.start(
            new WorkerSetup.Task(settings, index, context),
            EventRecord.INSPECTOR,
            new Source(),
            feedback);
    idleMarker.start();
  }

  private void warnOfRedelivery(Throwable cause) {
    LOG.warn(
        "Cannot mark the last events of {} as published, so they will be redelivered: {}",
        store,
        cause.getMessage());
  }

  /**
   * Returns the next events, or null if none came within a moment. While the database cannot be
   * reached, the task does not fail, and each call tries to connect again.
   *
   * @throws ConnectException if an operator has to correct the login, the table or its privileges
   */
  @Override
  public synchronized @Nullable List<SourceRecord> poll() throws InterruptedException {
    idleMarker.onPoll();
    List<SourceRecord> records = requireNonNull(delivery).poll();
    counters.onSent(records.size());
    return records.isEmpty() ? null : records;
  }

  private boolean pollEngine() throws InterruptedException {
    try {
      idleMarker.rethrowFailure();
      if (engine == null) {
        engine = open(requireNonNull(delivery));
      }
      return engine.poll();
    } catch (StoreException e) {
      closeEngine();
      switch (e.kind()) {
        case TRANSIENT -> awaitDatabase(e);
        case UNUSABLE -> awaitTable(e);
        case PERMANENT -> throw failure(e);
      }
      return false;
    }
  }

  private Engine open(Delivery started) throws StoreException {
    StoreSession session = store.open();
    String table =
        session instanceof PostgresSession postgres ? postgres.tableName() : config.table();
    Sender sender = new GateSender(started, table, config.carriesBytes());
    Engine opened = new Engine(config, session, Buckets.ofTask(index, count), sender, counters);
    engine = opened;
    idleMarker.use(opened);
    // Record in the database to which topics this task sends events. The call fails if another
    // running relay of this outbox has recorded different topics. Such a conflict can be temporary:
    // the tasks of a reconfigured connector restart one by one, so the other relay may be a task
    // that still has the old settings. This task therefore treats the failure as transient, and
    // retries.
    opened.destination().declare(null, StoreException.Kind.TRANSIENT);
    LOG.info("Relaying {} as task {} of {}", store, index, count);
    isDisconnected = false;
    hasRelayed = true;
    unusableSinceNanos = null;
    return opened;
  }

  private static ConnectException failure(StoreException cause) {
    return new ConnectException("Cannot relay the outbox: " + cause.getMessage());
  }

  /**
   * Handles an outbox table that is unusable, for example because it is missing. A task that has
   * never been able to use the table fails at once. Any other task keeps retrying, and fails only
   * when the grace period is over. The grace period gives an operator time to recreate the table
   * and to grant its privileges, which takes several transactions.
   */
  private void awaitTable(StoreException cause) throws InterruptedException {
    if (!hasRelayed) {
      throw failure(cause);
    }
    if (unusableSinceNanos == null) {
      unusableSinceNanos = System.nanoTime();
      LOG.warn(
          "Relaying is suspended, retrying for {} seconds: {}",
          gracePeriod.toSeconds(),
          cause.getMessage());
    } else if (System.nanoTime() - unusableSinceNanos >= gracePeriod.toNanos()) {
      throw failure(cause);
    } else {
      TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
    }
  }

  private void awaitDatabase(StoreException cause) throws InterruptedException {
    if (!isDisconnected) {
      LOG.warn("Cannot relay {}, retrying every second: {}", store, cause.getMessage());
    }
    isDisconnected = true;
    TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
  }

  /**
   * Receives the outcome of sending a record. Connect calls it for each polled record, whatever the
   * outcome.
   *
   * @param metadata null if Kafka has refused the record, or a transformation has dropped it
   */
  @Override
  public void commitRecord(SourceRecord record, @Nullable RecordMetadata metadata) {
    requireNonNull(delivery).commitRecord(record, metadata);
  }

  @Override
  public void commit() {
    Delivery started = delivery;
    if (started != null) {
      started.commit();
    }
  }

  /**
   * Stops the task. Events that Kafka has acknowledged are first marked as published, so that a
   * planned restart causes few duplicates.
   */
  @Override
  public synchronized void stop() {
    idleMarker.stop();
    Delivery started = delivery;
    if (started == null) {
      return;
    }
    started.stop();
    if (idleMarker.hasFailed()) {
      // Some acknowledged events could not be marked as published, so close the engine without
      // marking any later events. The next task then sends all of them again, in order. If the
      // later events were marked, only the earlier events would be sent again, and consumers would
      // receive them after the later events.
      closeEngine();
    } else if (engine != null) {
      try {
        engine.finish(!started.hasGivenUp());
      } catch (StoreException e) {
        warnOfRedelivery(e);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      } finally {
        closeEngine();
      }
    }
    store.close();
  }

  private void closeEngine() {
    if (engine != null) {
      engine.close();
      engine = null;
      idleMarker.use(null);
    }
  }

  @Override
  public String version() {
    return PluginVersion.current();
  }

  /**
   * Lets {@link Delivery} get events from the polling loop, and report their outcomes to that loop.
   * {@code Delivery} is the part of the task that hands records to Connect and handles failed
   * sends.
   */
  private final class Source implements EventSource {

    @Override
    public boolean fillGate() throws InterruptedException {
      return pollEngine();
    }

    @Override
    public void settled(
        SourceRecord record, @Nullable RecordMetadata metadata, @Nullable Refusal refusal) {
      if (record instanceof EventRecord) {
        EventRecord.receiptOf(record).settle(refusal);
      }
    }

    @Override
    public boolean resends() {
      return true;
    }

    @Override
    public Parking parkingOf(SourceRecord record) {
      synchronized (PollingOutboxTask.this) {
        return engine != null && engine.isParked(EventRecord.receiptOf(record))
            ? Parking.REPEATED
            : Parking.TEMPORARY;
      }
    }

    @Override
    public void park(SourceRecord record, String cause, boolean isInChain) {
      try {
        idleMarker.rethrowFailure();
        requireNonNull(engine)
            .park(
                EventRecord.receiptOf(record),
                isInChain ? Refusal.inChain(cause, Refusal.Consequence.PARK) : Refusal.of(null));
      } catch (StoreException e) {
        LOG.warn(
            "Cannot park the failed event, so the next task sends it again: {}", e.getMessage());
      }
    }

    /**
     * Returns the advice that ends the error message when the task fails because Kafka has refused
     * an event.
     *
     * <p>With {@code errors.tolerance=all}, a refusal fails the task only on an exactly-once
     * worker. On such a worker, each further attempt to send the event would cost a restart of the
     * task. The event is therefore parked at once instead of being retried, and the advice says so.
     * Without that setting, the advice tells the operator which settings to change.
     */
    @Override
    public String remedyAfterRefusal() {
      return toleratesRefusals
          ? "The event is parked, and the connector restarts the task. [Hint: if this error stays, restart the task]"
          : "[Hint: raise the topic's max.message.bytes (above 1 MiB, also producer.override.max.request.size) and restart the task, or set errors.tolerance=all to park such events]";
    }
  }
}
