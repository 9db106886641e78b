package org.outboxconnect.diagnosis.internal.rules;

import static org.outboxconnect.diagnosis.internal.rules.Action.text;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.history.UnexplainedWal;
import org.outboxconnect.diagnosis.internal.sample.Archiver;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.WalDirectory;

/**
 * Detects WAL growth that no slot causes: the archiver is failing, or the WAL directory is far
 * larger than slots and settings explain. Verdicts describe slots, and none of them fits such
 * growth, so the finding has the verdict {@link Verdict#UNKNOWN}.
 *
 * <p>The finding is reported once per server. It is attached to the slot that retains the most WAL,
 * because an operator would suspect that slot. However, <i>expected</i> slots take precedence. A
 * slot is expected if the monitor's configuration names it, or an outbox uses it. If any expected
 * slots exist, the finding goes to the one among them that retains the most WAL.
 */
final class NonSlotWalRules {

  private NonSlotWalRules() {}

  static Optional<Judgement> judge(ServerSample sample, ServerHistory history, Thresholds limits) {
    Duration failing = history.archiverFailing();
    boolean excess = Situation.reached(history.unexplainedWal(), limits.trendWindow());
    if (!failing.isZero() && (excess || Situation.reached(failing, limits.trendWindow()))) {
      return draft(sample, Condition.ARCHIVER_FAILING, Severity.WARNING)
          .seconds("archiver_failing", failing)
          .seconds(
              "since_archived",
              sample.around().archiver().value().map(Archiver::sinceArchived).orElse(null))
          .because("WAL is accumulating, and no slot is the cause", "the archiver is failing")
          .doing(
              text("Read the error of archive_command or archive_library in PostgreSQL's log"),
              text("Fix the archive's free space, address or permissions"),
              new Action.Sql(
                  "Check that it recovers: ",
                  "SELECT last_archived_time, last_failed_time FROM pg_stat_archiver"));
    }
    if (!excess) {
      return Optional.empty();
    }
    return draft(sample, Condition.WAL_UNEXPLAINED, Severity.INFO)
        .because(
            "WAL is accumulating, and no slot is the cause",
            "the WAL directory is far larger than slots and settings explain")
        .doing(
            text(
                "Check that checkpoints complete, and whether a backup or the WAL summarizer retains WAL"),
            new Action.Sql(
                "Look for files that are not WAL segments: ", "SELECT * FROM pg_ls_waldir()"));
  }

  private static Judgement.Draft draft(ServerSample sample, Condition kind, Severity severity) {
    return Judgement.of(kind, severity)
        .bytes(
            "wal_directory",
            sample.around().walDirectory().value().map(WalDirectory::bytes).orElse(null))
        .bytes("unexplained_wal", UnexplainedWal.bytes(sample).orElse(null));
  }

  /**
   * Attaches the finding that {@link #judge} has returned to one slot, which is chosen as the class
   * comment describes. {@code slots} has one assessment for each slot, with that slot's findings.
   * If no slot exists, the assessments are returned unchanged.
   */
  static List<SlotAssessment> attach(Judgement judgement, List<SlotAssessment> slots) {
    Optional<SlotAssessment> blamed =
        slots.stream()
            .filter(slot -> slot.sample() != null)
            .min(
                Comparator.comparing((SlotAssessment slot) -> !slot.expected())
                    .thenComparingLong(slot -> keptFrom(slot.sample())));
    return slots.stream()
        .map(slot -> slot.equals(blamed.orElse(null)) ? slot.with(judgement) : slot)
        .toList();
  }

  /**
   * The first LSN that a slot retains, for sorting. The slot with the lowest LSN retains the most
   * WAL.
   */
  private static long keptFrom(@Nullable SlotSample slot) {
    return slot == null || slot.keptFrom() == null ? Long.MAX_VALUE : slot.keptFrom().bytes();
  }
}
