package org.outboxconnect.operations.internal.recover;

import java.sql.SQLException;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.server.Connector;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * Plans the steps of {@code outboxctl recover}. The plan first stops the connectors and deletes
 * their offsets, then repairs the slots, and only then resumes the connectors. If the command is
 * interrupted, the connectors therefore stay stopped. The next run finds the stopped connectors,
 * and includes them in its own plan.
 */
final class Procedure {

  /**
   * Finds the outbox's publications that do not publish inserts, or that also publish other
   * operations. The recovery changes those publications to publish only inserts. The query skips a
   * publication that also has tables other than outboxes and the heartbeat table, because the
   * change could break the subscribers of those tables.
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
   * Records a possible gap because the publication was changed. A <i>possible gap</i> is a warning
   * that some events may never reach Kafka.
   *
   * <p>The column {@code publication_entry} stores the publication's last known state, and the
   * connector detects a change by comparing the publication with that column. This statement also
   * clears the column, so that the connector does not report the same change again after the
   * repair.
   */
  private static final String RECORD_CHANGE =
      """
      UPDATE outbox_registry SET publication_entry = NULL, possible_gap_at = clock_timestamp(), possible_gap = coalesce(possible_gap,
        format('publication "%s" was changed or recreated, so the slot can lack the events that were being written at that moment', publication_name))
      WHERE outbox_table = ?::regclass
      """;

  private static final String WATCH_PUBLICATION =
      """
      UPDATE outbox_registry SET publication_entry = outbox_publication_entry(outbox_table, publication_name::name, shards)
      WHERE outbox_table = ?::regclass AND publication_entry IS NULL
      """;

  private static final String IS_LOST =
      """
      SELECT NOT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = ?::name AND wal_status <> 'lost')
      """;

  private static final String PUBLICATION = "admin/2_publication.sql";

  private final Plan plan;
  private final Control control;
  private final PublicationChange replacement;
  private final Context context;
  private final PostgresDatabase database;
  private final Set<String> toReset = new LinkedHashSet<>();
  private final Set<String> toResume = new LinkedHashSet<>();

  Procedure(Control control, PublicationChange replacement) {
    this.replacement = replacement;
    this.control = control;
    this.context = control.context();
    this.database = context.database();
    this.plan = new Plan(context);
  }

  Plan plan(List<Diagnosis> diagnoses, boolean deleteResent) throws SQLException {
    diagnoses.forEach(this::selectConnectors);
    diagnoses.forEach(diagnosis -> diagnosis.findings().forEach(plan::note));
    List<String> changed =
        diagnoses.stream()
            .filter(diagnosis -> diagnosis.hasChangedPublication)
            .map(diagnosis -> diagnosis.outbox.table())
            .toList();
    planGaps(diagnoses, changed);
    for (String name : toReset) {
      plan.step(
          "Stop connector %s and delete its offsets, so that it starts at the slot".formatted(name),
          () -> {
            control.stop(name);
            control.deleteOffsets(name);
          });
    }
    List<Diagnosis> repaired = diagnoses.stream().filter(this::needsRepair).toList();
    planRepairs(repaired);
    for (String table : changed) {
      plan.step(
          "Accept the publication of %s as it is now".formatted(table),
          () -> database.execute(WATCH_PUBLICATION, table));
    }
    replacement.planConnectors(plan, diagnoses);
    for (String name : toResume) {
      plan.step("Resume connector " + name, () -> control.resume(name));
    }
    for (Diagnosis diagnosis : diagnoses) {
      if (repaired.contains(diagnosis) || diagnosis.strandedRows > 0) {
        planResend(
            diagnosis,
            repaired.contains(diagnosis) ? diagnosis.unpublishedRows() : diagnosis.strandedRows,
            deleteResent);
      }
    }
    if (!toResume.isEmpty()) {
      plan.warn(
          "On Strimzi, set spec.state: stopped in the KafkaConnector first, and spec.state: running afterwards.");
    }
    return plan;
  }

  private void planGaps(List<Diagnosis> diagnoses, List<String> changed) {
    Map<String, String> gaps = new LinkedHashMap<>();
    diagnoses.forEach(diagnosis -> gaps.putAll(diagnosis.gaps));
    gaps.forEach(
        (slot, reason) ->
            plan.step("Record a possible gap for slot " + slot, () -> recordGap(slot, reason)));
    for (String table : changed) {
      plan.step(
          "Record the change of the publication of %s as a possible gap".formatted(table),
          () -> database.execute(RECORD_CHANGE, table));
    }
  }

  /**
   * Records a possible gap for a slot. A gap covers the period whose events may be lost.
   *
   * <p>Writers can store a <i>safety copy</i> of an event in a table. If the slot is missing or
   * invalidated, the events that have such copies can be restored, and so are not lost. This method
   * then calls {@code outbox_record_gap}, which shortens the gap by the time during which writers
   * stored copies. If the slot is neither missing nor invalidated, this method calls {@code
   * outbox_note_gap}, which records the whole period.
   */
  private void recordGap(String slot, String reason) throws SQLException {
    boolean mayHaveCopies = database.holds(IS_LOST, slot);
    database.execute(
        mayHaveCopies
            ? "SELECT outbox_record_gap(?::text, ?::text, true)"
            : "SELECT outbox_note_gap(?::text, ?::text)",
        slot,
        reason);
  }

  private void planResend(Diagnosis diagnosis, long rows, boolean deleteResent) {
    String table = diagnosis.outbox.table();
    plan.step(
        "Resend the unpublished rows of %s that its slot may have missed, currently up to %d"
            .formatted(table, rows),
        () -> resend(diagnosis, deleteResent));
    if (rows > 0) {
      plan.warn(
          "Up to %d row(s) of %s are resent. Those that were delivered but not yet marked arrive twice. Newer events of the same aggregates can arrive before them: to keep the order, stop the writers until this command ends."
              .formatted(rows, table));
    }
  }

  /**
   * Selects the connectors whose offsets are deleted, and those that are resumed. If Debezium's
   * {@code PostgresConnector} is stopped or paused, its offsets are deleted even if the diagnosis
   * has found nothing wrong with them. The reason is that a database restore can make those offsets
   * wrong in a way that cannot be detected.
   */
  private void selectConnectors(Diagnosis diagnosis) {
    for (Connector connector : diagnosis.readers.confirmed()) {
      boolean isHalted = connector.state().matches("STOPPED|PAUSED");
      boolean reset =
          diagnosis.wrongOffsets.containsKey(connector.name())
              || PublicationChange.affects(connector)
              || (connector.model().isDebezium() && (isHalted || !diagnosis.faults.isEmpty()));
      if (reset) {
        toReset.add(connector.name());
      }
      if ((reset || isHalted) && toResume.add(connector.name()) && isHalted) {
        plan.note("Connector %s is %s.".formatted(connector, connector.state()));
      }
    }
  }

  private boolean needsRepair(Diagnosis diagnosis) {
    return !diagnosis.faults.isEmpty()
        || diagnosis.readers.confirmed().stream().anyMatch(each -> toReset.contains(each.name()));
  }

  /**
   * Plans to repair the existing publications and slots, and then to create the missing ones.
   *
   * <p>The order matters for an <i>undecodable</i> slot. Such a slot contains a change that was
   * written while the publication did not exist, and PostgreSQL 17 and earlier fail to decode that
   * change. The repair drops the slot if the publication is still missing. Otherwise, the repair
   * advances the slot past the change.
   *
   * <p>Suppose that the outboxes A and B share a missing publication. If that publication were
   * created right after the repair of A, the repair of B could not see that the publication had
   * been missing. The plan therefore repairs all outboxes before it creates anything.
   */
  private void planRepairs(List<Diagnosis> diagnoses) throws SQLException {
    Set<String> checked = new HashSet<>();
    for (Diagnosis diagnosis : diagnoses) {
      String table = diagnosis.outbox.table();
      for (String publication : database.query(WRONG_OPERATIONS, row -> row.getString(1), table)) {
        plan.step(
            "Make publication %s publish inserts only".formatted(publication),
            () ->
                database.executeScript(
                    "ALTER PUBLICATION "
                        + Sql.identifier(publication)
                        + " SET (publish = 'insert')"));
      }
      if (checked.addAll(diagnosis.outbox.slots(database, "true"))) {
        plan.step(
            "Check the slots of %s: keep a readable one, drop an invalidated one, and save the readable events of an undecodable one"
                .formatted(table),
            () -> run(table, "recovery/repair_slot.sql"));
      }
    }
    replacement.planOutboxes(plan);
    for (Diagnosis diagnosis : diagnoses) {
      String table = diagnosis.outbox.table();
      plan.step(
          "Create what is missing of the publications and slots of %s, which first restores any safety copies and waits for open transactions"
              .formatted(table),
          () -> run(table, PUBLICATION, "admin/3_slot.sql"));
    }
  }

  private void run(String table, String... files) throws SQLException {
    toReset.forEach(control::requireStopped);
    try {
      Sql.run(context, Sql.files(table, files));
    } finally {
      // Check again that the connectors are stopped. If a connector has restarted, the SQL files
      // may have failed because the slot is in use again. This check then throws, so that the user
      // sees the restart as the cause instead of the SQL error.
      toReset.forEach(control::requireStopped);
    }
  }

  private void resend(Diagnosis diagnosis, boolean deleteResent) throws Exception {
    if (diagnosis.strandedRows() == 0) {
      return;
    } else if (!diagnosis.mayBeDebezium() && !control.await(() -> diagnosis.fallbackRows() == 0)) {
      throw CommandException.refused(
          "The connector has not published the fallback rows of %s, which come before the missed rows"
              .formatted(diagnosis.outbox.table()),
          "get it running, then run recover again");
    }
    String sql = "SELECT outbox_resend(?, outbox => ?::regclass)";
    long total = 0;
    for (long sent = -1; sent != 0; total += sent) {
      sent = database.number(sql, !deleteResent, diagnosis.outbox.table());
    }
    context.output().message("Resent %d row(s) of %s.".formatted(total, diagnosis.outbox.table()));
  }
}
