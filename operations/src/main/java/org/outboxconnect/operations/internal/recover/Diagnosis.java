package org.outboxconnect.operations.internal.recover;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.diagnosis.internal.rules.ServerRules;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.Cluster;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Readers;
import org.outboxconnect.operations.internal.server.Snapshot;
import org.outboxconnect.operations.internal.server.StandbySlots;
import org.outboxconnect.storeadmin.Finding;

/**
 * Determines what is wrong with one outbox, as far as its connector cannot repair that by itself.
 * The command {@code outboxctl recover} plans its repairs from this diagnosis.
 */
final class Diagnosis {

  /**
   * Finds the outbox's publications that do not publish inserts, or that also publish other
   * operations. The query skips a publication that also has tables other than outboxes and the
   * heartbeat table, because a change could break the subscribers of those tables.
   */
  private static final String WRONG_OPERATIONS =
      """
      SELECT DISTINCT pubname FROM outbox_shards AS shard JOIN outbox_registry USING (outbox_table)
      JOIN pg_publication AS publication ON pubname = shard.publication_name
      WHERE outbox_table = ?::regclass AND NOT puballtables AND pubname IS DISTINCT FROM adopted_publication
        AND (NOT pubinsert OR pubupdate OR pubdelete OR pubtruncate)
        AND NOT EXISTS (
          SELECT FROM pg_publication_rel JOIN pg_class ON pg_class.oid = prrelid
          WHERE prpubid = publication.oid AND relname <> 'outbox_heartbeat' AND NOT outbox_is_outbox(prrelid::regclass))
      """;

  /**
   * Finds the slots that lack a WAL file, which {@code wal_status} does not show. The first eight
   * characters of a file's name are its timeline, which can change within a slot's WAL.
   */
  private static final String SLOTS_WITHOUT_WAL =
      """
      SELECT slot_name FROM pg_replication_slots, pg_size_bytes(current_setting('wal_segment_size')) AS segment
      WHERE slot_name = ANY (?::text[]) AND database = current_database() AND wal_status <> 'lost' AND EXISTS (
        SELECT substr(pg_walfile_name(restart_lsn + distance), 9)
        FROM generate_series(1, pg_current_wal_flush_lsn() - restart_lsn - 1, segment) AS distance
        EXCEPT SELECT substr(name, 9) FROM pg_ls_waldir())
      """;

  final Outbox outbox;
  final Readers readers;

  /** Faults of slots and publications. */
  final List<String> faults = new ArrayList<>();

  /** The publications that must be changed to publish only inserts. */
  final List<String> wrongOperations;

  /**
   * The connectors that deliver exactly once, and have therefore failed instead of ignoring an
   * offset that a restore or promotion has made wrong.
   */
  final List<String> wrongOffsets;

  /**
   * Describes, in one sentence each, the standby servers that hold back the outbox's slots or
   * commits. The recovery only reports those standbys, because only an operator can repair them.
   */
  final List<String> standbys;

  private final Context context;
  private final PostgresDatabase database;

  Diagnosis(Context context, Outbox outbox) throws SQLException {
    this.context = context;
    this.database = context.database();
    this.outbox = outbox;
    this.readers = Readers.of(context, outbox).filter(one -> one.model().readsSlot());
    this.wrongOperations = database.texts(WRONG_OPERATIONS, outbox.table());
    this.wrongOffsets =
        readers.confirmed().stream()
            .filter(connector -> connector.traces().contains("Cannot resume exactly once"))
            .map(Connector::name)
            .toList();
    this.standbys = standbys();
    checkPublication();
    if (database.holds(
        "SELECT true FROM outbox_slots WHERE slot_name = ANY (?::text[]) AND is_dropped",
        outbox.slots())) {
      faults.add("its slot was dropped for good");
    }
  }

  List<String> standbys() {
    Snapshot now = new Snapshot(context, Cluster.none(context), Thresholds.DEFAULTS);
    List<String> slots = outbox.needsSlot() ? outbox.slots() : List.of();
    List<Finding> found =
        new ArrayList<>(new StandbySlots(now, slots).holding(outbox.table(), false));
    ServerRules.blockedCommits(now.sample())
        .ifPresent(blocked -> found.add(Snapshot.render(outbox.table(), blocked)));
    return found.stream().map(each -> each.subject() + ": " + each.message()).toList();
  }

  /**
   * Returns a sentence for each slot that lacks a WAL file. The status shows that only after a
   * connector has tried to read the slot. A role that may not list the files gets no result.
   */
  List<String> missingWal() throws SQLException {
    if (!database.holds("SELECT has_function_privilege('pg_ls_waldir()', 'EXECUTE')")) {
      return List.of();
    }
    return database.texts(SLOTS_WITHOUT_WAL, outbox.slots()).stream()
        .map(slot ->
            "%s: slot \"%s\" cannot be read, because a file of its WAL is missing. A running connector sends the events from the table, and creates a new slot by itself."
                .formatted(outbox.table(), slot))
        .toList();
  }

  private void checkPublication() throws SQLException {
    String name = outbox.publication();
    if (!Outbox.isUsablePublication(name)) {
      faults.add("no connector can read publication \"%s\" under that name".formatted(name));
    } else if (outbox.hasIncompletePublication(database)) {
      faults.add(
          "publication \"%s\" is missing, or lacks rows or columns of the outbox, or the heartbeat table"
              .formatted(name));
    }
    wrongOperations.forEach(each ->
        faults.add("publication \"%s\" does not publish exactly the inserts".formatted(each)));
  }

  /** Returns a sentence for each fault and each wrong offset. */
  List<String> findings() {
    List<String> findings = new ArrayList<>();
    faults.forEach(fault -> findings.add("%s: %s.".formatted(outbox.table(), fault)));
    for (String name : wrongOffsets) {
      findings.add("Connector %s: its offset belongs to another WAL history.".formatted(name));
    }
    return findings;
  }
}
