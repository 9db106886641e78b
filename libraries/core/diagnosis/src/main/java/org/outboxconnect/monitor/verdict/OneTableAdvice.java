package org.outboxconnect.monitor.verdict;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Adapts the advice of a finding to the one-table setup, by replacing the recommended actions that
 * need the full installation. The one-table setup consists of only an outbox table, a publication
 * and a slot, and {@code outboxctl} cannot repair it. It lacks the SQL functions with which the
 * full installation protects events against the loss of a slot.
 *
 * @param commands the formatter for the commands that the advice recommends. It fills in the slot's
 *     connector
 */
record OneTableAdvice(Commands commands) {
  static final String PRESET = "connector-configs/outbox-one-table.json";

  static final String NEW_SLOT = "docs/guides/one-table.md#after-a-lost-slot";

  private static final String WRITE_AGAIN =
      "Write the missing events again, from your service's data or from the table's RETAINED rows";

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

  private Optional<List<String>> replacement(@Nullable FindingKind kind) {
    if (kind == null) {
      return Optional.empty();
    }
    String stop = commands.request("Stop the connector", "PUT", "/stop");
    String lost =
        "Events since the last delivered one are lost, unless they are RETAINED rows. "
            + WRITE_AGAIN;
    return Optional.ofNullable(
        switch (kind) {
          case SLOT_LOST ->
              List.of(
                  stop,
                  "Delete its offsets, drop and recreate the slot, and resume it (%s)"
                      .formatted(NEW_SLOT),
                  lost,
                  "Find out why the slot was not read, and raise the limit that invalidated it, such as max_slot_wal_keep_size");
          case SLOT_MISSING ->
              List.of(
                  stop,
                  "Delete its offsets, create the slot, and resume it (%s)".formatted(NEW_SLOT),
                  lost);
          case GAP ->
              List.of(
                  "Do not drop the slot: it holds the events written since then",
                  "If the connector fails because its offset is no longer available, stop it, delete its offsets, and resume it",
                  WRITE_AGAIN);
          case OFFSET_BEYOND_WAL ->
              List.of(
                  stop,
                  "Check that it names the right server, then delete its offsets and resume it",
                  WRITE_AGAIN);
          case PUBLICATION_WRONG ->
              List.of(
                  stop,
                  "Restore the publication. If it exists, use ALTER PUBLICATION to add the table and to publish inserts; otherwise create it as in schema/one-table/outbox.sql",
                  "If the connector then fails because the publication does not exist, replace the slot (%s)"
                      .formatted(NEW_SLOT),
                  WRITE_AGAIN);
          case CONNECTOR_SKIPS_OUTBOX ->
              List.of(
                  stop,
                  "Correct that setting as in %s, and resume it".formatted(PRESET),
                  WRITE_AGAIN);
          case IDLE_PINNED ->
              List.of(
                  "Set heartbeat.interval.ms and heartbeat.action.query as in " + PRESET,
                  "If they are set, check the worker's log for a failing heartbeat, and that the worker reaches Kafka",
                  "Until then, any committed event advances the slot");
          default -> null;
        });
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
