package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.source.SourceTask;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.TaskMetrics;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.PayloadFormats;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.config.Remedies;
import org.outboxconnect.connect.internal.cdc.hold.Parking;
import org.outboxconnect.connect.internal.cdc.hold.Triage;
import org.outboxconnect.connect.internal.cdc.postgres.CdcConnection;
import org.outboxconnect.connect.internal.cdc.postgres.PostgresCdcStore;
import org.outboxconnect.connect.internal.cdc.postgres.QuarantinedEvents;
import org.outboxconnect.connect.internal.cdc.reader.DebeziumStream;
import org.outboxconnect.connect.internal.cdc.reader.DirectStream;
import org.outboxconnect.connect.internal.cdc.reader.FastPath;
import org.outboxconnect.connect.internal.delivery.Delivery;
import org.outboxconnect.connect.internal.delivery.Feedback;
import org.outboxconnect.connect.internal.delivery.ProducerLink;
import org.outboxconnect.connect.internal.delivery.RestartChannel;
import org.outboxconnect.connect.internal.delivery.SendGate;
import org.outboxconnect.connect.internal.delivery.TopicWatch;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.postgresql.internal.Connections;
import org.outboxconnect.postgresql.internal.Reports;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.smt.internal.plugin.PluginVersion;
import org.outboxconnect.smt.internal.plugin.SingleRelease;
import org.outboxconnect.smt.internal.row.GuardHost;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The task of {@code OutboxCdcSource}: connects a {@link Relay} to the worker and to PostgreSQL.
 * Connect stores this class's name in each task's configuration, so it cannot move.
 */
public final class CdcTask extends SourceTask {

  private static final Logger LOG = LoggerFactory.getLogger(CdcTask.class);
  private static final long GATE_WAIT_MILLIS = 200;

  private final ProducerLink.Claim producer = ProducerLink.claimNext();
  private final Progress progress = new Progress();
  private final Linger linger = new Linger(Duration.ofMillis(10));

  private CdcConfig config;
  private PayloadFormats formats;
  private ChangeInspector inspector;
  private ConnectorModel connector;
  private Remedies remedies;
  private boolean parks;
  private volatile @Nullable String rerouted;
  private boolean mayReroute;
  private volatile @Nullable Delivery delivery;
  private volatile @Nullable Relay relay;

  /** Called by Connect. */
  public CdcTask() {}

  /** A connection with the connector's login, for its {@code RestartChannel}. */
  public static Connection connect(CdcConfig config) throws SQLException {
    return CdcConnection.connect(config, config.driverProperties());
  }

  @Override
  public synchronized void start(Map<String, String> given) {
    SingleRelease.require();
    List<Problem> problems = CdcValidation.settingProblems(new CdcConfig(given));
    if (!problems.isEmpty()) {
      throw new Problem.Blocked(problems.get(0));
    }
    Map<String, String> settings = CdcValidation.withPossiblePolicy(given);
    config = new CdcConfig(settings);
    formats = new PayloadFormats(settings, config.sendTimes());
    inspector = new ChangeInspector(settings);
    connector = new ConnectorModel(config.given());
    remedies = new Remedies(connector);
    PostgresCdcStore.Reader reader = reader();
    TaskMetrics.register(progress.counters, context);
    Connections connections = () -> connect(config);
    Feedback feedback =
        Feedback.of(
            new Reports(connections, config.slot()), new RestartChannel(settings, connections));
    Delivery started = new Delivery(settings, 0, context, producer, inspector, feedback);
    delivery = started;
    parks = connector.parks();
    mayReroute = parks && !connector.hasOnlyKnownSmts();
    Relay created =
        new Relay(
            new TaskServices(
                config,
                () -> new PostgresCdcStore(config, reader),
                this::storedOffset,
                BackgroundJob::newThread,
                Ticker.SYSTEM,
                started.gate(),
                progress,
                parks ? parking(started) : null));
    relay = created;
    GuardHost.setForThread(
        new GuardHost(parks, new QuarantinedEvents(config)::keep, remedies.afterViolation()));
    created.connect();
  }

  private Parking parking(Delivery started) {
    TopicWatch topics = started.topics();
    if (topics == null) {
      throw new Problem.Blocked(
          new Problem(
              connector.ruleKey("on.violation"),
              "park needs OutboxInterceptor, which the task's producer has not loaded",
              "list it in producer.override.interceptor.classes"));
    }
    return new Parking(
        new Triage(connector, topics, inspector, formats),
        started.chain().suspects(),
        progress.parking);
  }

  private PostgresCdcStore.Reader reader() {
    if (config.isDirect()) {
      LOG.info("Slot [{}] is read by the direct reader", config.slot());
      return (database, catalog, origin) -> DirectStream.start(config, catalog, origin);
    }
    boolean fast = FastPath.isUsable(config);
    return (database, catalog, origin) ->
        DebeziumStream.start(config, fast, context, database, origin);
  }

  private Position storedOffset() {
    Map<String, Object> offset = context.offsetStorageReader().offset(config.sourcePartition());
    return offset == null ? Position.NONE : Position.of(offset);
  }

  @Override
  public synchronized List<SourceRecord> poll() throws InterruptedException {
    Delivery started = requireNonNull(delivery);
    if (rerouted != null) {
      throw new ConnectException(rerouted);
    }
    started.reportDropped(dropped -> commitRecord(dropped, null));
    SendGate gate = started.gate();
    if (!gate.awaitOpen(GATE_WAIT_MILLIS)) {
      return List.of();
    }
    Relay current = relay;
    if (current != null && gate.isEmpty()) {
      current.fillGate(records -> admit(records, started));
    }
    List<SourceRecord> released = gate.release();
    linger.polled(released.size());
    return started.handOver(released, refused -> remedies.afterRefusal(), this::failAt);
  }

  /** The offset of the next record would let the slot pass a skipped one. */
  private void failAt(SourceRecord skipped) {
    throw new ConnectException(
        "An SMT or a converter threw a RetriableException for %s, which this version of Connect would drop. The event is not lost. [Hint: set errors.log.enable=true to see the exception, and errors.retry.timeout to retry it; restart the task if it stays failed]"
            .formatted(inspector.describe(skipped)));
  }

  /** Omits a test event that would block all others. */
  private List<SourceRecord> admit(List<SourceRecord> records, Delivery started)
      throws InterruptedException {
    List<SourceRecord> admitted = new ArrayList<>(records.size());
    for (SourceRecord record : records) {
      if (!ChangeInspector.isTestEvent(record) || started.admitsTestEvent(record)) {
        admitted.add(record);
      }
    }
    if (!parks) { // otherwise the rules have needed that earlier
      admitted.forEach(formats::note);
    }
    return admitted;
  }

  @Override
  public void commitRecord(SourceRecord record, @Nullable RecordMetadata metadata) {
    Delivery started = requireNonNull(delivery);
    if (metadata == null && started.isReportedElsewhere(record)) {
      return;
    }
    if (mayReroute
        && metadata != null
        && !ChangeEvents.isHeartbeat(record)
        && !metadata.topic().equals(inspector.topic(record))) {
      rerouted = remedies.rerouted(inspector.describe(record), metadata.topic());
    }
    started.settle(record, metadata);
    linger.reported();
  }

  @Override
  public void commit() {
    Delivery started = delivery;
    Relay current = relay;
    if (started != null && current != null) {
      started.committed();
      current.commit();
    }
  }

  @Override
  public synchronized void stop() {
    Delivery started = delivery;
    Relay current = relay;
    relay = null;
    GuardHost.setForThread(null);
    if (started != null) {
      if (parks && current != null) {
        started.restartIfRecordFailedTask(current::parkRefused);
      }
      started.close();
    }
    if (current != null) {
      current.close();
    }
  }

  @Override
  public String version() {
    return PluginVersion.current();
  }
}
