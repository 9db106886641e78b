package org.outboxconnect.simulation;

/**
 * The first outbox has a backlog, and Connect needs over a second for each page, which outdates the
 * page that was read ahead. That may not starve the second outbox.
 */
record SlowBacklog(Schedule schedule, Writers writers) implements DelayPhase.Disruption {
  private static final int ROWS = 40;

  @Override
  public void begin() {
    schedule.note("begin " + this);
    schedule.fillsBatches = false;
    for (int row = 0; row < ROWS; row++) {
      var _ = writers.commit(MemoryServer.FIRST, "order", "k1", Event.Payload.VALID);
    }
  }

  @Override
  public DelayPhase.Pace pace() {
    return DelayPhase.Pace.SLOW;
  }

  @Override
  public boolean excuses(Event event) {
    return event.outbox() == MemoryServer.FIRST;
  }

  @Override
  public void end() {
    schedule.fillsBatches = true;
  }

  @Override
  public String toString() {
    return "a slow backlog";
  }
}
