package org.outboxconnect.simulation;

import static org.outboxconnect.simulation.Ledger.require;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** Checks that an operator who follows the periods of the possible gaps finds every lost event. */
final class GapCheck {

  private record Loss(MemoryServer.Commit commit, long faultMicros) {}

  /** Whether the losses that the schema is known to overlook fail the check too. */
  private static final boolean IS_STRICT = Boolean.getBoolean("simulation.strict");

  private final MemoryServer server;
  private final Map<Event, Loss> losses = new LinkedHashMap<>();
  private final List<Gap> shown = new ArrayList<>();
  private long faultMicros;
  private Tables atFault;

  GapCheck(MemoryServer server) {
    this.server = server;
  }

  void historyChanged() {
    faultMicros = server.micros();
    atFault = server.tables();
  }

  void lost(Event event, MemoryServer.Commit commit) {
    if (IS_STRICT || !isKnownToBeOverlooked(commit)) {
      losses.put(event, new Loss(commit, faultMicros));
    }
  }

  /** Each of these is a shortcoming of the SQL, which the model reproduces. */
  private boolean isKnownToBeOverlooked(MemoryServer.Commit commit) {
    boolean spansTheStartOfCopyingEverything =
        atFault.copyAfter == CopyAfter.ZERO
            && commit.beginMicros() < atFault.enabledMicros
            && atFault.enabledMicros <= atFault.acknowledgedMicros;
    boolean precedesAnOldFirstAcknowledgment =
        atFault.acknowledgedMicros < atFault.enabledMicros
            && commit.beginMicros()
                > Math.max(atFault.copyingStarts(atFault.copyAfter), atFault.enabledMicros);
    return !atFault.isSlotKnown
        || spansTheStartOfCopyingEverything
        || precedesAnOldFirstAcknowledgment;
  }

  /** The operator reads the gap before it is cleared, or undone with the server's history. */
  void readGap() {
    if (server.tables().gap != null) {
      shown.add(server.tables().gap);
    }
  }

  void check(Predicate<Event> isMissing) {
    readGap();
    losses.forEach(
        (event, loss) ->
            require(
                !isMissing.test(event) || isCovered(loss),
                "No gap covers %s, whose transaction was open from %d to %d: %s",
                event,
                loss.commit.beginMicros(),
                loss.commit.micros(),
                shown));
    require(
        faultMicros != 0 || server.gaps.reasons.isEmpty(),
        "Nothing has caused the gaps %s",
        server.gaps.reasons);
  }

  private boolean isCovered(Loss loss) {
    return shown.stream()
        .anyMatch(gap -> gap.notedMicros() > loss.faultMicros && gap.covers(loss.commit));
  }
}
