package org.outboxconnect.simulation;

/** One run of the scripts that replace a slot, in steps between which anything can happen. */
final class MemoryRecovery {

  enum Stage {
    RECORD_THE_GAP,
    RESTORE_A_BATCH,
    CREATE_THE_SLOT,
    RESTORE_THE_REST,
    DONE
  }

  private final MemoryCopies copies;
  private final MemoryServer server;
  private final int serverStarts;
  private Stage next = Stage.RECORD_THE_GAP;

  MemoryRecovery(MemoryCopies copies) {
    this.copies = copies;
    this.server = copies.server();
    this.serverStarts = server.starts();
  }

  void finish() {
    while (isRunning()) {
      step(Integer.MAX_VALUE);
    }
  }

  boolean isRunning() {
    return next != Stage.DONE && serverStarts == server.starts();
  }

  /** Commits the next stage, and returns it. */
  Stage step(int batchRows) {
    Stage stage = next;
    next =
        switch (stage) {
          case RECORD_THE_GAP -> {
            server.gaps.noteMissingSlot();
            server.gaps.noteSkip();
            yield server.slot() == null ? Stage.RESTORE_A_BATCH : Stage.RESTORE_THE_REST;
          }
          case RESTORE_A_BATCH -> copies.restore(batchRows) > 0 ? stage : Stage.CREATE_THE_SLOT;
          case CREATE_THE_SLOT -> {
            if (copies.defect() == Defect.RECOVERY_DROPS_COPIES_THAT_COMMIT_AFTER_ITS_LAST_BATCH) {
              server.update(tables -> tables.copies.clear());
            }
            server.createSlot();
            yield Stage.RESTORE_THE_REST;
          }
          case RESTORE_THE_REST -> {
            copies.slotMade();
            yield Stage.DONE;
          }
          case DONE -> throw new IllegalStateException("The recovery has ended");
        };
    return stage;
  }
}
