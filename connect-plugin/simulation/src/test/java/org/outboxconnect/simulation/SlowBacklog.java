package org.outboxconnect.simulation;

import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.connect.internal.cdc.change.Outbox;

/**
 * Both outboxes have a backlog, and Connect needs over a second for each page, which outdates the
 * page that was read ahead. The outboxes still have to take turns.
 */
final class SlowBacklog implements DelayPhase.Disruption {
  private static final int ROWS = 40;

  /** Three of the largest pages. */
  private static final int MAX_LEAD = 12;

  private final Schedule schedule;
  private final Writers writers;
  private final Ledger ledger;
  private final List<Event> events = new ArrayList<>();

  SlowBacklog(Schedule schedule, Writers writers, Ledger ledger) {
    this.schedule = schedule;
    this.writers = writers;
    this.ledger = ledger;
  }

  @Override
  public void begin() {
    schedule.note("begin two slow backlogs");
    schedule.fillsBatches = false;
    for (int row = 0; row < ROWS; row++) {
      for (Outbox outbox : MemoryServer.OUTBOXES) {
        events.add(writers.commit(outbox.oid(), "order", "k1", Event.Payload.VALID));
      }
    }
  }

  @Override
  public DelayPhase.Pace pace() {
    return DelayPhase.Pace.SLOW;
  }

  @Override
  public boolean excuses(Event event) {
    return true;
  }

  @Override
  public void proceed(int seconds) {
    int lead =
        events.stream()
            .filter(ledger::isDelivered)
            .mapToInt(event -> event.outbox() == MemoryServer.FIRST ? 1 : -1)
            .sum();
    Ledger.require(Math.abs(lead) <= MAX_LEAD, "One outbox starves the other");
  }

  @Override
  public void end() {
    Ledger.require(events.stream().anyMatch(ledger::isDelivered), "Both outboxes starve");
    schedule.fillsBatches = true;
  }
}
