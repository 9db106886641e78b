package org.outboxconnect.diagnosis.internal.rules;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.postgresql.OneTable;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.StandaloneTable;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;

/**
 * Adapts the advice of a finding to the one-table setup, by replacing the recommended actions that
 * need the full installation. The one-table setup consists of only an outbox table, a publication
 * and a slot, and {@code outboxctl} cannot repair it. It lacks the SQL functions with which the
 * full installation protects events against the loss of a slot.
 *
 * @param commands the formatter for the commands that the advice recommends. It fills in the slot's
 *     connector
 * @param outboxes the outboxes that the advice is about, which all have the same slot
 */
record OneTableAdvice(Commands commands, List<OutboxSample> outboxes) {
  static final String PRESET = "connector-configs/outbox-one-table.json";

  private static final String DEBEZIUM_PRESET = "connector-configs/outbox-one-table-debezium.json";
  private static final String GUIDE = "docs/guides/one-table.md";

  private static final String WRITE_AGAIN =
      "Write the missing events again, from your service's data or from the table's RETAINED rows";

  private static final String ACKNOWLEDGE_LATER =
      "Then acknowledge the gap, with the command that the finding possible_gap shows";

  private static final String NOT_AN_OUTBOX =
      "If the table is not an outbox, drop it or rename its column aggregate_type";

  /**
   * Returns a copy of the judgement with recommended actions that work in the one-table setup. A
   * judgement is what one of the monitor's rules has concluded about a slot.
   */
  Judgement applyTo(Judgement judgement) {
    List<String> actions =
        replacement(judgement.kind())
            .orElseGet(() -> judgement.actions().stream().map(OneTableAdvice::reworded).toList());
    return new Judgement(
        judgement.verdict(),
        judgement.severity(),
        judgement.evidence(),
        judgement.cause(),
        actions,
        judgement.kind(),
        judgement.reason());
  }

  /** Diagnoses the period whose events may be missing. */
  Diagnosis possibleGap(PossibleGap gap) {
    return Diagnosis.of(
        FindingKind.POSSIBLE_GAP,
        Severity.CRITICAL,
        "Events may have been lost: the slot may have missed events that were committed "
            + gap.period(),
        "Compare the topics with your service's data for that period (%s#a-possible-gap)"
            .formatted(GUIDE),
        WRITE_AGAIN,
        acknowledge(gap));
  }

  /** The action that sends the rows that stayed. */
  String sendRows() {
    return "To deliver them, run %s (%s#rows-that-stay)".formatted(repairs(), GUIDE);
  }

  /** The action that restores the slot and the publication. */
  String repair() {
    return "Repair the setup, which also sends the rows that stayed: %s (%s#repair-the-setup)"
        .formatted(repairs(), GUIDE);
  }

  /** The action that lets a count of the rows that stayed skip the RETAINED rows. */
  String index() {
    OutboxWatch watch = outboxes.get(0).watch();
    return "If it is large, index those rows: `CREATE INDEX CONCURRENTLY ON %s (created_at) WHERE %s`"
        .formatted(sqlName(watch.schema(), watch.table()), OneTable.STAYED);
  }

  /** Diagnoses outbox tables that no publication lists, and whose slot is unknown. */
  static Diagnosis unpublished(List<StandaloneTable> tables) {
    return Diagnosis.of(
        FindingKind.PUBLICATION_WRONG,
        Severity.CRITICAL,
        "Events are not being published: no publication lists "
            + tables.stream()
                .map(table -> table.schema() + "." + table.table())
                .collect(Collectors.joining(", ")),
        "For each table, run %s with the names of its publication and its slot (%s#repair-the-setup)"
            .formatted(OneTable.REPAIR, GUIDE),
        NOT_AN_OUTBOX);
  }

  /** The actions for a connector whose publication has no table, if no table is known either. */
  static String[] forEmptyPublication(String slot, String publication, Commands commands) {
    return new String[] {
      "Keep the slot, which may still have undelivered events",
      "Put the outbox's name in place of TABLE, and run %s (%s#repair-the-setup)"
          .formatted(repair(commands, "TABLE", publication, slot), GUIDE),
      "If the outbox is no longer used, remove its setup (%s#remove-the-setup)".formatted(GUIDE)
    };
  }

  private Optional<List<String>> replacement(@Nullable FindingKind kind) {
    if (kind == null) {
      return Optional.empty();
    }
    String stop = commands.request("Stop the connector", "PUT", "/stop");
    String lost =
        "The events that waited in the slot are lost, unless they are RETAINED rows. "
            + WRITE_AGAIN;
    return Optional.ofNullable(
        switch (kind) {
          case SLOT_LOST ->
              withOffsetReset(
                  "After the repair, ",
                  repair(),
                  lost,
                  ACKNOWLEDGE_LATER,
                  "Find out why the slot was not read, and raise the limit that invalidated it, such as max_slot_wal_keep_size");
          case SLOT_MISSING ->
              withOffsetReset("After the repair, ", repair(), lost, ACKNOWLEDGE_LATER);
          case GAP ->
              withOffsetReset(
                  "If its task fails because its offset is no longer available, ",
                  "Do not drop the slot: it holds the events written since then",
                  startsAtSlot()
                      ? "Let the connector run. It continues at the slot, and the finding possible_gap then names the period"
                      : "Compare the topics with your service's data",
                  WRITE_AGAIN,
                  ACKNOWLEDGE_LATER);
          case OFFSET_BEYOND_WAL ->
              List.of(
                  stop,
                  "Check that it names the right server, then delete its offsets and resume it",
                  WRITE_AGAIN);
          case PUBLICATION_WRONG ->
              List.of(
                  repair(),
                  "Events of a writer before 0.9.0, or of your own SQL, did not stay as rows. "
                      + WRITE_AGAIN,
                  NOT_AN_OUTBOX);
          case CONNECTOR_SKIPS_OUTBOX ->
              List.of(
                  "Correct that setting now, as in " + (startsAtSlot() ? PRESET : DEBEZIUM_PRESET),
                  "Check that the connector runs with it",
                  WRITE_AGAIN);
          case IDLE_PINNED ->
              List.of(
                  startsAtSlot()
                      ? "Check that the connector's task is running"
                      : "With Debezium's own class, set heartbeat.interval.ms and heartbeat.action.query as in "
                          + DEBEZIUM_PRESET,
                  "Check the worker's log for a failing heartbeat, and that the worker reaches Kafka",
                  "Until then, any committed event advances the slot");
          default -> null;
        });
  }

  /**
   * Inserts, after the first action, the step that only Debezium's own class needs. That class
   * resumes at its stored offset, which a new slot does not have.
   */
  private List<String> withOffsetReset(String when, String... actions) {
    List<String> all = new ArrayList<>(List.of(actions));
    ConnectSample connector = commands.connector();
    if (!startsAtSlot()) {
      all.add(
          1,
          (connector == null || connector.capture() == null
                  ? "This step is only for a connector with Debezium's own class, PostgresConnector. "
                  : "")
              + when
              + "stop the connector, delete its offsets, and resume it (docs/runbooks/OutboxSlotLost.md#in-the-one-table-setup)");
    }
    return all;
  }

  private boolean startsAtSlot() {
    ConnectSample connector = commands.connector();
    return connector != null && connector.startsAtSlot();
  }

  private String acknowledge(PossibleGap gap) {
    return "Then acknowledge the gap: "
        + commands.psql(
            String.join(
                "; ",
                setting("publication_name", publicationOf(outboxes.get(0))),
                setting("gap_until", gap.until().toString())),
            OneTable.ACKNOWLEDGE);
  }

  /** Formats one command for each table. If only some are unpublished, the others are omitted. */
  private String repairs() {
    List<OutboxSample> unpublished =
        outboxes.stream().filter(each -> SlotRules.publicationFault(each).isPresent()).toList();
    return (unpublished.isEmpty() ? outboxes : unpublished)
        .stream()
            .map(
                outbox ->
                    repair(
                        commands,
                        sqlName(outbox.watch().schema(), outbox.watch().table()),
                        publicationOf(outbox),
                        outbox.slots().get(0)))
            .collect(Collectors.joining(" and "));
  }

  private static String repair(Commands commands, String table, String publication, String slot) {
    return commands.psql(
        String.join(
            "; ",
            setting("table_name", table),
            setting("publication_name", publication),
            setting("slot_name", slot)),
        OneTable.REPAIR);
  }

  /** A configured outbox may name no publication, in which case the user has to fill it in. */
  private static String publicationOf(OutboxSample outbox) {
    return Objects.requireNonNullElse(outbox.watch().publication(), "PUBLICATION");
  }

  private static String setting(String name, String value) {
    return "SET outbox.%s = '%s'".formatted(name, value.replace("'", "''"));
  }

  private static String sqlName(String schema, String table) {
    return Stream.of(schema, table)
        .map(
            name ->
                name.matches("[a-z_][a-z0-9_]*") ? name : '"' + name.replace("\"", "\"\"") + '"')
        .collect(Collectors.joining("."));
  }

  private static String reworded(String action) {
    return switch (action) {
      case SlotRules.DROP_WARNING ->
          "Dropping the slot loses every event that it has not delivered, except RETAINED rows";
      case ProgressRules.CREATE_SLOTS_FIRST -> "Create the slot before the first write";
      default -> action;
    };
  }
}
