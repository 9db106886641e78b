package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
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
import org.outboxconnect.connect.internal.delivery.Feedback;
import org.outboxconnect.connect.internal.delivery.ProducerLink;
import org.outboxconnect.connect.internal.delivery.RestartChannel;
import org.outboxconnect.connect.internal.delivery.SendGate;
import org.outboxconnect.connect.internal.delivery.TopicWatch;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.postgresql.internal.Connections;
import org.outboxconnect.postgresql.internal.Reports;
import org.outboxconnect.smt.internal.plugin.PluginVersion;
import org.outboxconnect.smt.internal.plugin.SingleRelease;
import org.outboxconnect.smt.internal.row.GuardHost;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The task of {@code OutboxCdcSource}: opens sessions, and decides whether to retry or to fail. */
public final class CdcTask extends SourceTask {

  private static final Logger LOG = LoggerFactory.getLogger(CdcTask.class);
  private static final Duration FIRST_BACKOFF = Duration.ofMillis(250);
  private static final long GATE_WAIT_MILLIS = 200;

  private final ProducerLink.Claim producer = ProducerLink.claimNext();
  private final Progress progress = new Progress();
  private final Linger linger = new Linger(Duration.ofMillis(10));

  private CdcConfig config;
  private PayloadFormats formats;
  private ChangeInspector inspector;
  private ConnectorModel connector;
  private Remedies remedies;
  private Holding.@Nullable Parts parking;
  private volatile @Nullable String rerouted;
  private boolean mayReroute;
  private Session.Reader reader;
  private volatile @Nullable Delivery delivery;
  private volatile @Nullable Session session;
  private Duration backoff = FIRST_BACKOFF;
  private long nextAttempt = System.nanoTime();
  private @Nullable Long blockedSince;
  private String lastFailure = "";

  /** Called by Connect. */
  public CdcTask() {}

  /** A connection with the connector's login, for its {@code RestartChannel}. */
  public static Connection connect(CdcConfig config) throws SQLException {
    return CdcConnection.connect(config, config.driverProperties());
  }

  @Override
  public synchronized void start(Map<String, String> settings) {
    SingleRelease.require();
    config = new CdcConfig(settings);
    List<Problem> problems = CdcValidation.settingProblems(config);
    if (!problems.isEmpty()) {
      throw new Problem.Blocked(problems.get(0));
    }
    formats = new PayloadFormats(settings, config.sendTimes());
    inspector = new ChangeInspector(settings);
    connector = new ConnectorModel(config.given());
    remedies = new Remedies(connector);
    reader = reader();
    TaskMetrics.register(progress.counters, context);
    Connections connections = () -> connect(config);
    delivery =
        new Delivery(
            settings,
            0,
            context,
            producer,
            inspector,
            Feedback.of(
                new Reports(connections, config.slot()),
                new RestartChannel(settings, connections)));
    parking = connector.parks() ? parking(delivery) : null;
    mayReroute = parking != null && !connector.hasOnlyKnownSmts();
    GuardHost.setForThread(
        new GuardHost(
            parking != null, new QuarantinedEvents(config)::keep, remedies.afterViolation()));
    connect();
  }

  private Holding.Parts parking(Delivery started) {
    TopicWatch topics = started.topics();
    if (topics == null) {
      throw new Problem.Blocked(
          new Problem(
              connector.ruleKey("on.violation"),
              "park needs OutboxInterceptor, which the task's producer has not loaded",
              "list it in producer.override.interceptor.classes"));
    }
    return new Holding.Parts(
        new Triage(connector, topics, inspector), started.gate(), progress, formats::note);
  }

  private Session.Reader reader() {
    if (config.isDirect()) {
      LOG.info("Slot [{}] is read by the direct reader", config.slot());
      return (database, origin) -> DirectStream.start(config, database, origin);
    }
    boolean fast = FastPath.isUsable(config);
    return (database, origin) -> DebeziumStream.start(config, fast, context, database, origin);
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
    if (gate.isEmpty()) {
      List<SourceRecord> records = withoutBlockingTestEvents(read(gate), started);
      if (parking == null) {
        records.forEach(formats::note);
      }
      gate.add(records);
      if (!records.isEmpty()) {
        progress.sent = (Position) records.get(records.size() - 1).sourceOffset();
      }
    }
    List<SourceRecord> released = gate.release();
    linger.polled(released.size());
    return started.handOver(released, refused -> remedies.afterRefusal());
  }

  private List<SourceRecord> withoutBlockingTestEvents(List<SourceRecord> records, Delivery started)
      throws InterruptedException {
    List<SourceRecord> kept = new ArrayList<>(records.size());
    for (SourceRecord record : records) {
      if (!ChangeInspector.isTestEvent(record) || started.admitsTestEvent(record)) {
        kept.add(record);
      } else if (record instanceof Flag.FlaggedRecord flagged) {
        progress.acknowledged.add(flagged.flag);
      }
    }
    return kept;
  }

  private List<SourceRecord> read(SendGate gate) throws InterruptedException {
    Session current = session;
    if (current == null) {
      // Under exactly-once, the stored offset has to include the previous session's records.
      if (System.nanoTime() - nextAttempt >= 0 && gate.settled() == gate.added()) {
        connect();
      } else {
        TimeUnit.MILLISECONDS.sleep(50);
      }
      return List.of();
    }
    try {
      List<SourceRecord> records = current.poll();
      if (!records.isEmpty()) {
        backoff = FIRST_BACKOFF;
        blockedSince = null;
        lastFailure = "";
      }
      return records;
    } catch (SQLException | RuntimeException e) {
      retryOrFail(e);
      return List.of();
    }
  }

  private void connect() {
    try {
      Session opened = new Session(config, context, progress, requireNonNull(delivery).gate());
      session = opened;
      opened.start(reader, parking);
      progress.sessions.increment();
    } catch (SQLException | RuntimeException e) {
      retryOrFail(e);
    }
  }

  private void retryOrFail(Exception failure) {
    Session failed = session;
    session = null;
    if (failed != null) {
      failed.abort(failure);
    }
    ConnectException error = describe(failure);
    Duration wait = backoff.compareTo(config.maxBackoff()) < 0 ? backoff : config.maxBackoff();
    if (Failures.isTransient(failure)) {
      blockedSince = null;
      backoff = wait.multipliedBy(2);
    } else if (error instanceof Problem.Blocked && !hasBeenBlockedTooLong()) {
      wait = FIRST_BACKOFF.multipliedBy(2);
    } else {
      throw error;
    }
    String message = String.valueOf(error.getMessage());
    if (!message.equals(lastFailure)) {
      LOG.warn("Reconnecting to {}. {}", config.address(), message);
      lastFailure = message;
    }
    nextAttempt = System.nanoTime() + wait.toNanos();
  }

  /**
   * An operator may be in the middle of a repair, and {@link RecoveryWatch} has to see the cause.
   */
  private boolean hasBeenBlockedTooLong() {
    if (blockedSince == null) {
      blockedSince = System.nanoTime();
    }
    return System.nanoTime() - blockedSince
        > config.heartbeatInterval().multipliedBy(2).plusSeconds(1).toNanos();
  }

  private ConnectException describe(Exception failure) {
    return Failures.sqlCause(failure)
        .<ConnectException>map(sql -> new Problem.Blocked(Problem.of(sql, config)))
        .orElseGet(
            () ->
                failure instanceof ConnectException own
                    ? own
                    : new ConnectException("Cannot relay the outbox", failure));
  }

  @Override
  public void commitRecord(SourceRecord record, @Nullable RecordMetadata metadata) {
    Delivery started = requireNonNull(delivery);
    if (metadata == null && !started.gate().isInFlight(record)) {
      return; // already reported as dropped
    }
    if (record instanceof Flag.FlaggedRecord flagged) {
      progress.acknowledged.add(flagged.flag);
    }
    if (mayReroute
        && metadata != null
        && !ChangeFilter.isHeartbeat(record)
        && !metadata.topic().equals(inspector.topic(record))) {
      rerouted = remedies.rerouted(inspector.describe(record), metadata.topic());
    }
    started.settle(record, metadata);
    linger.reported();
  }

  @Override
  public void commit() {
    Delivery started = delivery;
    if (started != null) {
      started.gate().committed();
    }
    Session current = session;
    if (current != null) {
      current.commit();
    }
  }

  @Override
  public synchronized void stop() {
    Delivery started = delivery;
    Session current = session;
    session = null;
    GuardHost.setForThread(null);
    if (started != null) {
      started.restartIfKafkaFailedTask(
          current == null ? (record, cause) -> {} : current::parkRefused);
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
