package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.TaskMetrics;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.config.Remedies;
import org.outboxconnect.connect.internal.cdc.hold.Parking;
import org.outboxconnect.connect.internal.cdc.postgres.CdcConnection;
import org.outboxconnect.connect.internal.cdc.postgres.OneTableDatabase;
import org.outboxconnect.connect.internal.cdc.postgres.PostgresCdcStore;
import org.outboxconnect.connect.internal.cdc.postgres.PostgresReaderLock;
import org.outboxconnect.connect.internal.cdc.postgres.QuarantinedEvents;
import org.outboxconnect.connect.internal.cdc.reader.DebeziumStream;
import org.outboxconnect.connect.internal.cdc.reader.FastPath;
import org.outboxconnect.connect.internal.cdc.reader.PumpedStream;
import org.outboxconnect.connect.internal.cdc.store.LiveChanges;
import org.outboxconnect.connect.internal.cdc.store.ReaderLock;
import org.outboxconnect.connect.internal.delivery.Delivery;
import org.outboxconnect.connect.internal.delivery.Feedback;
import org.outboxconnect.connect.internal.delivery.WorkerSetup;
import org.outboxconnect.connect.internal.delivery.restart.RestartChannel;
import org.outboxconnect.connect.internal.delivery.worker.TopicCreator;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.postgresql.internal.Connections;
import org.outboxconnect.postgresql.internal.Reports;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.smt.internal.plugin.PluginVersion;
import org.outboxconnect.smt.internal.plugin.SingleRelease;
import org.outboxconnect.smt.internal.row.GuardHost;

/**
 * The task of {@code OutboxCdcSource} and {@code OneTableOutboxSource}. It runs a {@link Relay},
 * which reads the slot, and gives that relay access to the Connect worker and to PostgreSQL.
 * Connect stores this class's name in each task's configuration, so the class must not be renamed
 * or moved to another package.
 */
public final class CdcTask extends SourceTask {

  private final WorkerSetup worker = new WorkerSetup();
  private final Progress progress = new Progress();

  private CdcConfig config;
  private RestartChannel restarts;
  private boolean hasPolled;
  private volatile @Nullable Delivery delivery;
  private volatile @Nullable RelaySource source;

  /** Called by Connect. */
  public CdcTask() {}

  /**
   * Opens a database connection with the connector's login. {@code OutboxCdcSource} calls this
   * method too, for example to listen on the {@code RestartChannel}. A task uses that channel to
   * ask its connector for a restart, by sending a PostgreSQL notification.
   */
  public static Connection connect(CdcConfig config) throws SQLException {
    return CdcConnection.connect(config, config.driverProperties());
  }

  @Override
  public synchronized void start(Map<String, String> given) {
    SingleRelease.require();
    restarts = new RestartChannel(given, () -> connect(new CdcConfig(given)));
    restarts.answer(given, 0); // Either task answers for both.
    config = new CdcConfig(given);
    List<Problem> problems = CdcValidation.settingProblems(config.given());
    if (!problems.isEmpty()) {
      throw new Problem.Blocked(problems.get(0));
    }
    TaskMetrics.register(progress.counters, context);
    Connections connections = () -> connect(config);
    Feedback feedback = Feedback.of(new Reports(connections, config.slot()), restarts);
    RelaySource events = new RelaySource(config);
    source = events;
    Delivery started =
        worker.start(
            new WorkerSetup.Task(given, config.taskIndex(), context),
            events.inspector,
            events,
            feedback);
    delivery = started;
    Parking parking = events.parking(started, progress.parking);
    TaskServices services =
        new TaskServices(
            config,
            this::storedOffset,
            BackgroundJob::newThread,
            Ticker.SYSTEM,
            started.gate(),
            progress,
            lock(started),
            started.usesTransactions(),
            parking);
    events.start(started, services, sessions(services, events)).connect();
  }

  /**
   * Chooses how the task learns its role. A standby cannot fence its predecessor's open Kafka
   * transaction, so the first task always reads on a worker that uses transactions.
   */
  private ReaderLock lock(Delivery started) {
    if (config.hasStandby() && !started.usesTransactions()) {
      return new PostgresReaderLock(config);
    }
    return config.taskIndex() == 0 ? ReaderLock.Fixed.READER : ReaderLock.Fixed.IDLE;
  }

  private SlotSession.Opener sessions(TaskServices services, RelaySource events) {
    boolean fast = FastPath.isUsable(config);
    SlotSession.Opener streaming =
        () -> {
          advise(events, false);
          return new OneTableSession(
              services,
              new OneTableDatabase(
                  config,
                  (database, origin) ->
                      DebeziumStream.start(config, fast, context, database, origin, true)));
        };
    if (config.isOneTable()) {
      return streaming;
    }
    PostgresCdcStore.Reader<LiveChanges> live =
        (database, origin) ->
            PumpedStream.start(
                DebeziumStream.start(config, fast, context, database, origin, false),
                config.slot());
    return () -> {
      advise(events, true);
      return Session.open(services, new PostgresCdcStore(config, live), streaming);
    };
  }

  /**
   * Tells the guard and the source what the next session can do with an event that it cannot send.
   * Without rows, it cannot park, so the guard has to validate each event itself.
   */
  private void advise(RelaySource events, boolean hasRows) {
    ConnectorModel connector = new ConnectorModel(config.given());
    Remedies remedies = new Remedies(connector, hasRows);
    events.remedies = remedies;
    GuardHost.setForThread(
        new GuardHost(
            hasRows && connector.parks(),
            config.isOneTable() ? row -> {} : new QuarantinedEvents(config)::keep,
            remedies.afterViolation(),
            TopicCreator::createPredicted));
  }

  private Position storedOffset() {
    Map<String, Object> offset = context.offsetStorageReader().offset(config.sourcePartition());
    return offset == null ? Position.NONE : Position.of(offset);
  }

  @Override
  public synchronized List<SourceRecord> poll() throws InterruptedException {
    if (!hasPolled) {
      // An exactly-once worker commits even this empty batch, and so reveals itself before any
      // event
      // is sent. Only with OutboxInterceptor can the task see that in the producer's settings.
      hasPolled = true;
      return List.of();
    }
    return requireNonNull(delivery).poll();
  }

  @Override
  public void commitRecord(SourceRecord record, @Nullable RecordMetadata metadata) {
    requireNonNull(delivery).commitRecord(record, metadata);
  }

  @Override
  public void commit() {
    Delivery started = delivery;
    if (started != null) {
      started.commit();
      requireNonNull(source).commit();
    }
  }

  @Override
  public synchronized void stop() {
    Delivery started = delivery;
    GuardHost.setForThread(null);
    if (started != null) {
      try {
        started.stop();
      } finally {
        requireNonNull(source).close(restarts.restarted());
      }
    }
  }

  @Override
  public String version() {
    return PluginVersion.current();
  }
}
