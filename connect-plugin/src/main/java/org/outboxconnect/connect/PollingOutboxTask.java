package org.outboxconnect.connect;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.TaskMetrics;
import org.outboxconnect.connect.internal.delivery.Delivery;
import org.outboxconnect.connect.internal.delivery.Feedback;
import org.outboxconnect.connect.internal.delivery.ProducerLink;
import org.outboxconnect.connect.internal.delivery.RestartChannel;
import org.outboxconnect.connect.internal.delivery.StoreRestarts;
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
 * One task of {@link PollingOutboxSource}. {@code commitRecord} comes from the producer's thread,
 * and {@code stop} may come from any, hence the locks.
 */
public final class PollingOutboxTask extends SourceTask {

  static final String INDEX = "task.index";
  static final String COUNT = "task.count";

  private static final Logger LOG = LoggerFactory.getLogger(PollingOutboxTask.class);

  /** Between two attempts to open a session. */
  private static final long PAUSE_MILLIS = 1_000;

  private final ProducerLink.Claim producer = ProducerLink.claimNext();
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
   * Creates a task with other timers.
   *
   * @param checkInterval how often the table is checked and read from its first position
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
      startDelivery(settings, Feedback.of(store, new StoreRestarts(settings, store)));
    } else {
      DatabaseSettings database = new DatabaseSettings(config);
      Reports reports = new Reports(database, null);
      PostgresStore postgres = config.store(reports, checkInterval);
      store = postgres;
      startDelivery(settings, Feedback.of(reports, new RestartChannel(settings, database)));
      postgres.tryToRegister();
    }
  }

  private void startDelivery(Map<String, String> settings, Feedback feedback) {
    delivery = new Delivery(settings, index, context, producer, EventRecord.INSPECTOR, feedback);
    idleMarker.start();
  }

  private void warnOfRedelivery(Throwable cause) {
    LOG.warn(
        "Cannot mark the last events of {} as published, so they will be redelivered: {}",
        store,
        cause.getMessage());
  }

  /**
   * Returns the next events, or null if none came within a moment. Waits out a database that can't
   * be reached.
   *
   * @throws ConnectException if an operator has to correct the login, the table or its privileges
   */
  @Override
  public synchronized @Nullable List<SourceRecord> poll() throws InterruptedException {
    Delivery started = requireNonNull(delivery);
    started.reportDropped(dropped -> commitRecord(dropped, null));
    idleMarker.onPoll();
    try {
      idleMarker.rethrowFailure();
      if (engine == null) {
        engine = open(started);
      }
      List<SourceRecord> records = engine.poll() ? started.gate().release() : List.of();
      // The gate releases a suspect alone.
      Optional<Refusal> postponed =
          records.stream().findFirst().flatMap(started.chain()::postponed);
      if (postponed.isPresent() && records.size() == 1) {
        refuse(records.get(0), postponed.get());
        return null;
      }
      counters.onSent(records.size());
      return records.isEmpty()
          ? null
          : started.handOver(records, this::onFatalRefusal, this::onSkip);
    } catch (StoreException e) {
      closeEngine();
      switch (e.kind()) {
        case TRANSIENT -> awaitDatabase(e);
        case UNUSABLE -> awaitTable(e);
        case PERMANENT -> throw failure(e);
      }
      return null;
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
    // Transient, because the tasks of a reconfigured connector restart one by one.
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
   * An exactly-once worker fails the task whatever {@code errors.tolerance} says, so each further
   * attempt would cost a restart.
   */
  private synchronized String onFatalRefusal(SourceRecord record) {
    if (!toleratesRefusals) {
      return "[Hint: raise the topic's max.message.bytes (above 1 MiB, also producer.override.max.request.size) and restart the task, or set errors.tolerance=all to park such events]";
    }
    try {
      idleMarker.rethrowFailure();
      requireNonNull(engine).park(EventRecord.receiptOf(record), Refusal.of(null));
      return "The event is parked, and the connector restarts the task. [Hint: if this error stays, restart the task]";
    } catch (StoreException e) {
      return "The connector restarts the task, which could not park the event: " + e.getMessage();
    } finally {
      requireNonNull(delivery).restarts().request();
    }
  }

  private void onSkip(SourceRecord record) {
    refuse(record, requireNonNull(delivery).chain().skipped(record));
  }

  private void refuse(SourceRecord record, Refusal refusal) {
    EventRecord.receiptOf(record).settle(refusal);
    requireNonNull(delivery).settle(record, null);
  }

  private void parkFailed(SourceRecord record, String cause) {
    try {
      idleMarker.rethrowFailure();
      requireNonNull(engine)
          .park(EventRecord.receiptOf(record), Refusal.inChain(cause, Refusal.Consequence.PARK));
    } catch (StoreException e) {
      LOG.warn("Cannot park the failed event, so the next task sends it again: {}", e.getMessage());
    }
  }

  /** Recreating a table and granting its privileges takes several transactions. */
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
   * Told of each record that was handed out, whichever way it went.
   *
   * @param metadata null if Kafka has refused the record, or a transformation has dropped it
   */
  @Override
  public void commitRecord(SourceRecord record, @Nullable RecordMetadata metadata) {
    Delivery started = requireNonNull(delivery);
    if (metadata == null && started.isReportedElsewhere(record)) {
      return;
    }
    if (record instanceof EventRecord) {
      EventRecord.receiptOf(record).settle(metadata == null ? started.refusal(record) : null);
    }
    started.settle(record, metadata);
  }

  @Override
  public void commit() {
    Delivery started = delivery;
    if (started != null) {
      started.committed();
    }
  }

  /** Marks what is acknowledged by then, so that a planned restart repeats little. */
  @Override
  public synchronized void stop() {
    idleMarker.stop();
    Delivery started = delivery;
    if (started == null) {
      return;
    }
    if (toleratesRefusals) {
      started.restartIfRecordFailedTask(this::parkFailed);
    }
    started.close();
    if (idleMarker.hasFailed()) {
      closeEngine(); // marking later events would leave only the earlier ones to be resent
    } else if (engine != null) {
      try {
        engine.finish(!started.restarts().isRequested());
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
}
