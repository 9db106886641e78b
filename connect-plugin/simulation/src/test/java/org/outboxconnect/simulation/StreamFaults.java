package org.outboxconnect.simulation;

/** What can happen to the slot, the publication and the outbox. */
record StreamFaults(MemoryServer server, Schedule schedule) {

  /** The slot is dropped or invalidated. */
  void loseSlot() {
    if (server.slot() != null) {
      apply("lose the slot", server::dropSlot);
    }
  }

  void advanceSlot() {
    if (server.slot() != null) {
      apply("advance the slot", server::advanceSlot);
    }
  }

  /** The first step of {@code outboxctl drop-slot}. */
  void giveUpSlot() {
    apply("give up the slot", () -> server.update(tables -> tables.isDropped = true));
  }

  void breakPublication() {
    setPublished(false);
  }

  /** Unlike the other faults, this one leaves the baseline valid. */
  void hinderStream(MemoryServer.Obstacle obstacle) {
    schedule.note("the stream's obstacle is " + obstacle);
    server.obstacle = obstacle;
    if (obstacle == MemoryServer.Obstacle.OTHER_READER) {
      server.giveSlotTo(null);
    }
  }

  void freeStream() {
    if (server.obstacle != MemoryServer.Obstacle.NONE) {
      hinderStream(MemoryServer.Obstacle.NONE);
    }
  }

  void keepRows() {
    schedule.note("a trigger keeps the rows");
    server.keepsRows = true;
  }

  /** Repairs what needs an operator, and lets the server finish the creation of a slot. */
  void repair() {
    setPublished(true);
    server.keepsRows = false;
    if (server.tables().isDropped) {
      apply("bring the slot back", () -> server.update(tables -> tables.isDropped = false));
    }
    if (server.continueCreatingSlot()) {
      schedule.note("the new slot is at " + server.slot().confirmedLsn());
    }
  }

  private void setPublished(boolean isPublished) {
    if (server.tables().isPublished != isPublished) {
      apply(
          isPublished ? "repair the publication" : "break the publication",
          () ->
              server.update(tables -> {
                tables.isPublished = isPublished;
                tables.hasPartialColumns = schedule.chance(50);
                tables.publicationVersion++;
              }));
    }
  }

  private void apply(String step, Runnable fault) {
    schedule.note(step);
    fault.run();
    server.hadStreamFault = true;
  }
}
