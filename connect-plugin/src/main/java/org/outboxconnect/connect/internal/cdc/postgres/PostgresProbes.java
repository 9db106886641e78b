package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Probes;
import org.outboxconnect.contract.internal.postgresql.OutboxChanges;
import org.outboxconnect.postgresql.internal.replication.PgOutput;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that the rows of each outbox still arrive through the slot. Heartbeats cannot show that,
 * because they are inserted into a different table.
 *
 * <p>The check runs in rounds. Each round begins by sampling the sequence of each outbox's column
 * {@code position}. The growth of that sequence since the previous round shows how many rows may
 * have been inserted. The round ends when the relay reads, from the slot, a heartbeat that was
 * written after those samples. By then, all rows that were committed before the samples should have
 * arrived.
 *
 * <p>At the end of a round, two situations call for evidence that the slot still delivers an
 * outbox's rows. In the first, the outbox's sequence has advanced by more than the number of rows
 * that have arrived, so the slot may have skipped rows. In the second, the housekeeping job is
 * waiting to mark the outbox's retained rows as published. Retained rows are those that stay in the
 * table after delivery. Housekeeping marks those rows only after the relay has read a later row of
 * the same outbox.
 *
 * <p>In both situations, it is enough evidence if a newer row of the same outbox arrives through
 * the slot. If no such row arrives, the relay inserts a test row, the <i>probe</i>, into the
 * outbox. A probe that has not arrived by the end of the next round counts as lost. The relay then
 * reports that events may have been skipped. Until a probe arrives, writers store their events as
 * fallback rows, which the relay reads from the outbox table instead of the slot.
 *
 * <p>{@link #beginRound} and {@link #recordReads} may be called on other threads.
 */
final class PostgresProbes implements Probes {

  private static final Logger LOG = LoggerFactory.getLogger(PostgresProbes.class);
  private static final int MAX_CACHED = 10_000;

  /** What the current stream has read from one table. */
  private static final class Reads {
    volatile long lsn;
    long commitMicros;
    long rowsInRound;
    long lastPosition;
    long dueLsn;
    @Nullable String probe;
    boolean refusalLogged;
  }

  /**
   * The state of one outbox at the beginning of a round.
   *
   * @param dueLsn the LSN from which evidence is needed. The outbox gets a probe unless the slot
   *     has delivered one of the outbox's rows at or after this LSN
   */
  private record Sample(long oid, String table, long lastPosition, long dueLsn, Reads reads) {}

  private record Attempt(@Nullable String probe, @Nullable String refusal) {}

  private final CdcConnection database;
  private final CdcConfig config;
  private final Map<String, Reads> byTable = new ConcurrentHashMap<>();
  private final IdentityHashMap<Schema, Reads> bySchema = new IdentityHashMap<>();
  private volatile Map<String, List<Sample>> samplesByInstallation = Map.of();
  private long sampledAtLsn;

  /**
   * Whether a round is open. A background thread begins each round, and the task's thread ends it.
   * Writing this volatile field makes the round's state visible to the other thread.
   */
  private volatile boolean isRoundOpen;

  private long heartbeatLsn;

  PostgresProbes(CdcConnection database, CdcConfig config) {
    this.database = database;
    this.config = config;
  }

  @Override
  public void beginRound() throws SQLException {
    if (isRoundOpen || !config.wantsProbes()) {
      return;
    }
    Map<String, List<Sample>> samples = new HashMap<>();
    for (String installation : database.activeInstallations()) {
      samples.put(installation, sample(installation));
    }
    samplesByInstallation = samples;
    sampledAtLsn =
        database.one("SELECT pg_current_wal_insert_lsn() - '0/0'", row -> row.getLong(1));
    isRoundOpen = true;
  }

  private List<Sample> sample(String installation) throws SQLException {
    return database.query(
        "SELECT outbox::oid, table_name, last_position, due_lsn - '0/0' FROM %s.outbox_cdc_watch(?::text)"
            .formatted(installation),
        row ->
            new Sample(
                row.getLong(1),
                row.getString(2),
                row.getLong(3),
                row.getLong(4),
                readsOf(row.getString(2))),
        config.slot());
  }

  private Reads readsOf(String table) {
    return byTable.computeIfAbsent(table, name -> new Reads());
  }

  @Override
  public boolean noteRow(SourceRecord record, Position position) {
    Reads reads = bySchema.get(record.valueSchema());
    if (reads == null) {
      if (bySchema.size() > MAX_CACHED) {
        bySchema.clear();
      }
      reads = readsOf(ChangeInspector.tableOf((Struct) record.value()));
      bySchema.put(record.valueSchema(), reads);
    }
    reads.lsn = Math.max(reads.lsn, position.lsn());
    reads.commitMicros = position.commitMicros();
    Object row = ChangeInspector.field(record.value(), "after");
    if (!OutboxChanges.isProbe(
        ChangeInspector.field(row, "aggregate_type"), ChangeInspector.field(row, "event_type"))) {
      reads.rowsInRound++;
      return true;
    }
    String id = String.valueOf(ChangeInspector.field(row, "id"));
    // Search all tables, because the probe's table may have been renamed since the probe was
    // written.
    for (Reads any : byTable.values()) {
      if (id.equals(any.probe)) {
        any.probe = null;
      }
    }
    return false;
  }

  @Override
  public void noteHeartbeat(Position position) {
    heartbeatLsn = Math.max(heartbeatLsn, position.lsn());
  }

  @Override
  public void endRoundIfDue(long startLsn) throws SQLException {
    if (!isRoundOpen || heartbeatLsn < sampledAtLsn) {
      return;
    }
    List<String> lost = new ArrayList<>();
    for (Map.Entry<String, List<Sample>> installation : samplesByInstallation.entrySet()) {
      for (Sample sample : installation.getValue()) {
        if (sample.reads.probe != null) {
          reportLoss(installation.getKey(), sample, startLsn);
          lost.add(sample.table);
        } else {
          probeIfDue(installation.getKey(), sample);
        }
      }
    }
    if (!lost.isEmpty()) {
      throw new RetriableException(
          "Slot [%s] has skipped a probe of %s, so it may have skipped events. Writers store fallback rows until a probe arrives. [Hint: see possible_gap in outbox_status, and docs/operations/slot-recovery.md]"
              .formatted(config.slot(), lost));
    }
    // Close the round last, because the probes must be written before the next round takes its
    // samples.
    isRoundOpen = false;
  }

  private void probeIfDue(String installation, Sample sample) throws SQLException {
    Reads reads = sample.reads;
    long inserts = sample.lastPosition - reads.lastPosition;
    boolean isUnexplained = inserts < 0 || inserts > reads.rowsInRound;
    // Inserts are "unexplained" if the sequence has moved backwards, or has advanced by more than
    // the number of rows that have arrived. If at least some rows have arrived, wait for the next
    // round, in which a later row can show that the slot still delivers this outbox. If no row has
    // arrived, probe at once.
    boolean isDue =
        reads.lsn < Math.max(reads.dueLsn, sample.dueLsn)
            || (isUnexplained && reads.rowsInRound == 0);
    reads.lastPosition = sample.lastPosition;
    reads.rowsInRound = 0;
    reads.dueLsn = isDue || isUnexplained ? sampledAtLsn : 0;
    if (isDue) {
      probe(installation, sample);
    }
  }

  private void probe(String installation, Sample sample) throws SQLException {
    Attempt attempt =
        database.one(
            "SELECT probe, refusal FROM %s.outbox_cdc_probe(?::text, ?::oid::regclass)"
                .formatted(installation),
            row -> new Attempt(row.getString(1), row.getString(2)),
            config.slot(),
            sample.oid);
    Reads reads = sample.reads;
    reads.probe = attempt.probe;
    if (attempt.refusal != null) {
      // The outbox cannot be probed, so assume that its rows have been read up to the LSN at which
      // this round began. Otherwise, housekeeping would keep waiting for a later row, and would
      // never mark the outbox's retained rows as published.
      reads.lsn = Math.max(reads.lsn, sampledAtLsn);
      if (!reads.refusalLogged) {
        LOG.warn(
            "Cannot probe outbox [{}], because {}. If the slot skips its rows, that goes unnoticed.",
            sample.table,
            attempt.refusal);
        reads.refusalLogged = true;
      }
    }
  }

  private void reportLoss(String installation, Sample sample, long startLsn) throws SQLException {
    Reads reads = sample.reads;
    String since =
        reads.commitMicros == 0
            ? "LSN %s, where the connector last connected, or earlier"
                .formatted(PgOutput.lsnText(startLsn))
            : "the one that was committed at %s"
                .formatted(Instant.EPOCH.plus(reads.commitMicros, ChronoUnit.MICROS));
    database.run(
        "SELECT %s.outbox_cdc_probe_lost(?::text, ?::oid::regclass, ?::text)"
            .formatted(installation),
        config.slot(),
        sample.oid,
        since);
  }

  /**
   * Records in the database that the relay is confirming an LSN, together with the LSN of the
   * newest row that it has read from each outbox. Returns false, and records nothing, if the
   * outboxes in the schema {@code installation} are not probed.
   */
  boolean recordReads(String installation, long confirmedLsn) throws SQLException {
    List<Sample> samples = samplesByInstallation.get(installation);
    if (samples == null) {
      return false;
    }
    database.run(
        "SELECT %s.outbox_cdc_confirm_reads(?::text, ?::pg_lsn, ?::oid[], ?::pg_lsn[])"
            .formatted(installation),
        config.slot(),
        PgOutput.lsnText(confirmedLsn),
        samples.stream().mapToLong(Sample::oid).toArray(),
        samples.stream().map(sample -> PgOutput.lsnText(sample.reads.lsn)).toArray(String[]::new));
    return true;
  }
}
