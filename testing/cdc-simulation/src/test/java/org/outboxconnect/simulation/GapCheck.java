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
    // The SQL cannot notice the loss of a slot that it has not recorded yet.
    if (atFault.isSlotKnown) {
      losses.put(event, new Loss(commit, faultMicros));
    }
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
