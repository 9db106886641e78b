package org.outboxconnect.diagnosis.internal.rules;

import static org.outboxconnect.diagnosis.internal.rules.Action.text;
import static org.outboxconnect.diagnosis.internal.rules.Action.texts;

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

  private static final String REPAIR_GUIDE = GUIDE + "#repair-the-setup";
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
    return replacement(judgement.kind()).map(judgement::advising).orElse(judgement);
  }

  /** Diagnoses the period whose events may be missing. */
  Diagnosis possibleGap(PossibleGap gap) {
    return Diagnosis.of(
        Condition.POSSIBLE_GAP,
        "Events may have been lost: the slot may have missed events that were committed "
            + gap.period(),
        text(
            "Compare the topics with your service's data for that period (%s#a-possible-gap)"
                .formatted(GUIDE)),
        text(WRITE_AGAIN),
        acknowledge(gap));
  }

  /** The action that sends the rows that stayed. */
  Action sendRows() {
    return command("To deliver them, run ", outboxes.get(0)).see(GUIDE + "#rows-that-stay");
  }

  /** The action that restores the slot and the publication of one table. */
  Action repair(OutboxSample outbox) {
    return command("Repair the setup, which also sends the rows that stayed: ", outbox)
        .see(REPAIR_GUIDE);
  }

  /** The action that lets a count of the rows that stayed skip the RETAINED rows. */
  Action index() {
    OutboxWatch watch = outboxes.get(0).watch();
    return new Action.Sql(
        "If it is large, index those rows: ",
        "CREATE INDEX CONCURRENTLY ON %s (created_at) WHERE %s"
            .formatted(sqlName(watch.schema(), watch.table()), OneTable.STAYED));
  }

  /** Diagnoses outbox tables that no publication lists, and whose slot is unknown. */
  static Diagnosis unpublished(List<StandaloneTable> tables) {
    return Diagnosis.of(
        Condition.PUBLICATION_WRONG,
        "Events are not being published: no publication lists " + StandaloneTable.names(tables),
        "For each table, run %s with the names of its publication and its slot (%s#repair-the-setup)"
            .formatted(OneTable.REPAIR, GUIDE),
        NOT_AN_OUTBOX);
  }

  /** The actions for a connector whose publication has no table, if no table is known either. */
  static List<Action> forEmptyPublication(String slot, String publication, Commands commands) {
    String before = "Put the outbox's name in place of TABLE, and run ";
    return List.of(
        text("Keep the slot, which may still have undelivered events"),
        command(before, commands, "TABLE", publication, slot).see(REPAIR_GUIDE),
        text("If the outbox is no longer used, remove its setup (" + GUIDE + "#remove-the-setup)"));
  }

  private Optional<List<Action>> replacement(@Nullable Condition kind) {
    if (kind == null) {
      return Optional.empty();
    }
    String lost =
        "The events that waited in the slot are lost, unless they are RETAINED rows. "
            + WRITE_AGAIN;
    List<Action> reset = offsetReset("After the repair, ");
    return Optional.ofNullable(
        switch (kind) {
          case SLOT_LOST ->
              join(
                  repairs(),
                  reset,
                  lost,
                  ACKNOWLEDGE_LATER,
                  "Find out why the slot was not read, and raise the limit that invalidated it, such as max_slot_wal_keep_size");
          case SLOT_MISSING -> join(repairs(), reset, lost, ACKNOWLEDGE_LATER);
          case GAP ->
              join(
                  texts("Do not drop the slot: it holds the events written since then"),
                  offsetReset("If its task fails because its offset is no longer available, "),
                  startsAtSlot()
                      ? "Let the connector run. It continues at the slot, and the finding possible_gap then names the period"
                      : "Compare the topics with your service's data",
                  WRITE_AGAIN,
                  ACKNOWLEDGE_LATER);
          case OFFSET_BEYOND_WAL ->
              List.of(
                  commands.request("Stop the connector", "PUT", "/stop"),
                  text(
                      "Check that it names the right server, then delete its offsets and resume it"),
                  text(WRITE_AGAIN));
          case PUBLICATION_WRONG ->
              join(
                  repairs(),
                  List.of(),
                  "Events of a writer before 0.9.0, or of your own SQL, did not stay as rows. "
                      + WRITE_AGAIN,
                  NOT_AN_OUTBOX);
          case CONNECTOR_SKIPS_OUTBOX ->
              texts(
                  "Correct that setting now, as in " + (startsAtSlot() ? PRESET : DEBEZIUM_PRESET),
                  "Check that the connector runs with it",
                  WRITE_AGAIN);
          case IDLE_PINNED ->
              texts(
                  startsAtSlot()
                      ? "Check that the connector's task is running"
                      : "With Debezium's own class, set heartbeat.interval.ms and heartbeat.action.query as in "
                          + DEBEZIUM_PRESET,
                  "Check the worker's log for a failing heartbeat, and that the worker reaches Kafka",
                  "Until then, any committed event advances the slot");
          default -> null;
        });
  }

  private static List<Action> join(List<Action> first, List<Action> second, String... rest) {
    return Stream.of(first, second, texts(rest)).flatMap(List::stream).toList();
  }

  /**
   * Returns the step that only Debezium's own class needs. That class resumes at its stored offset,
   * which a new slot does not have.
   */
  private List<Action> offsetReset(String when) {
    ConnectSample connector = commands.connector();
    String caveat =
        connector == null || connector.capture() == null
            ? "This step is only for a connector with Debezium's own class, PostgresConnector. "
            : "";
    String step =
        "stop the connector, delete its offsets, and resume it (docs/runbooks/OutboxSlotLost.md#in-the-one-table-setup)";
    return startsAtSlot() ? List.of() : texts(caveat + when + step);
  }

  private boolean startsAtSlot() {
    ConnectSample connector = commands.connector();
    return connector != null && connector.startsAtSlot();
  }

  private Action acknowledge(PossibleGap gap) {
    return commands.psql(
        "Then acknowledge the gap: ",
        String.join(
            "; ",
            setting("publication_name", publicationOf(outboxes.get(0))),
            setting("gap_until", gap.until().toString())),
        OneTable.ACKNOWLEDGE);
  }

  /** Returns one repair for each table. If only some are unpublished, the others are omitted. */
  private List<Action> repairs() {
    List<OutboxSample> unpublished =
        outboxes.stream().filter(each -> SlotRules.publicationFault(each).isPresent()).toList();
    return (unpublished.isEmpty() ? outboxes : unpublished)
        .stream()
            .flatMap(
                each -> Stream.concat(SlotRules.makeLogged(each).stream(), Stream.of(repair(each))))
            .toList();
  }

  private Action.Command command(String before, OutboxSample outbox) {
    String table = sqlName(outbox.watch().schema(), outbox.watch().table());
    return command(before, commands, table, publicationOf(outbox), outbox.slots().get(0));
  }

  private static Action.Command command(
      String before, Commands commands, String table, String publication, String slot) {
    return commands.psql(
        before,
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
        .map(name ->
            name.matches("[a-z_][a-z0-9_]*") ? name : '"' + name.replace("\"", "\"\"") + '"')
        .collect(Collectors.joining("."));
  }
}
