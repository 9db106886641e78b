package org.outboxconnect.simulation;

import java.util.List;
import org.outboxconnect.simulation.MemoryServer.Obstacle;
import org.outboxconnect.simulation.MemoryServer.Publication;

/**
 * What can keep the stream from delivering. As a disruption, it is one such fault beside an open
 * transaction, which may delay no event by more than a second.
 */
final class StreamFaults implements DelayPhase.Disruption {
  private final MemoryServer server;
  private final Schedule schedule;
  private MemoryServer.Transaction longWriter;
  private long lsnBefore;

  StreamFaults(MemoryServer server, Schedule schedule) {
    this.server = server;
    this.schedule = schedule;
  }

  /** The slot is dropped or invalidated. */
  void loseSlot() {
    schedule.note("lose the slot");
    server.dropSlot();
  }

  /** Another program ends the reader's connection, and moves the slot to the end of the WAL. */
  void advanceSlot() {
    if (server.slot() != null) {
      schedule.note("advance the slot");
      server.slotReader = null;
      server.confirm(server.flushedLsn());
    }
  }

  void breakPublication() {
    server.publication = schedule.oneOf(List.of(Publication.SOME_COLUMNS, Publication.NOTHING));
    schedule.note("publish " + server.publication);
  }

  void hinderStream() {
    server.obstacle =
        schedule.oneOf(List.of(Obstacle.STALL, Obstacle.UNKNOWN_ERROR, Obstacle.OTHER_READER));
    schedule.note("the stream's obstacle is " + server.obstacle);
    if (server.obstacle == Obstacle.OTHER_READER) {
      server.slotReader = null;
    }
  }

  void repair() {
    if (server.obstacle != Obstacle.NONE || server.publication != Publication.EVERYTHING) {
      schedule.note("repair the stream");
    }
    server.obstacle = Obstacle.NONE;
    server.publication = Publication.EVERYTHING;
  }

  @Override
  public void begin() {
    lsnBefore = server.flushedLsn();
    longWriter = server.begin();
    longWriter.write(new Event(0, MemoryServer.FIRST, "order", "open", Event.Payload.VALID));
    schedule
        .<Runnable>oneOf(
            List.of(
                this::hinderStream,
                this::hinderStream,
                this::loseSlot,
                this::breakPublication,
                () -> server.disturbedPercent = 100))
        .run();
  }

  @Override
  public DelayPhase.Pace pace() {
    return DelayPhase.Pace.PROMPT;
  }

  @Override
  public boolean excuses(Event event) {
    return false;
  }

  @Override
  public void end() {
    Ledger.require(
        server.slot() == null
            || server.obstacle == Obstacle.OTHER_READER
            || server.slot() > (lsnBefore + server.flushedLsn()) / 2,
        "The slot retains the WAL beside %s",
        this);
    longWriter.end();
    server.disturbedPercent = 0;
    repair();
  }

  @Override
  public String toString() {
    return "a fault of the stream";
  }
}
