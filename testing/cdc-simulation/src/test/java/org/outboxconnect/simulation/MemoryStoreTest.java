package org.outboxconnect.simulation;

import java.util.List;
import java.util.Optional;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;

class MemoryStoreTest extends StoreContractTest {

  private final Schedule schedule = new Schedule(1);
  private final MemoryServer server = new MemoryServer(schedule, MemoryServer.Standby.NONE);
  private final MemoryCopies copies = new MemoryCopies(server, Defect.NONE);
  private final MemoryCommands commands = new MemoryCommands(server, copies);
  private long copyAfterMicros = MemoryCopies.NEVER;
  private final CdcConfig config = CdcSimulation.config(true, false);

  @Override
  CdcConfig config() {
    return config;
  }

  @Override
  CdcStore connect() {
    return new MemoryStore(copies, schedule, config, 100);
  }

  @Override
  void write(List<Event> events) {
    MemoryServer.Transaction transaction = server.begin();
    for (Event event : events) {
      transaction.write(event, server.slot() == null);
      if (event.mode() != Event.Mode.RETAINED
          && copies.areNeeded(schedule.micros(), copyAfterMicros)) {
        transaction.storeCopy(event);
      }
    }
    transaction.commit();
  }

  @Override
  void copyEveryEvent() {
    copyAfterMicros = 0;
  }

  @Override
  void dropSlot() {
    server.dropSlot();
  }

  @Override
  boolean spill() {
    Optional<MemorySpill> spill = MemorySpill.start(server, true);
    while (spill.isPresent() && spill.get().isRunning()) {
      spill.get().step(1);
    }
    return spill.isPresent();
  }

  @Override
  void recover() {
    commands.repairSlot();
    commands.resend();
  }

  @Override
  void retry(String id) {
    commands.retry(id);
  }

  @Override
  void discard(String id) {
    commands.discard(id);
  }

  @Override
  boolean hasGap() {
    return !server.gaps.isEmpty();
  }
}
