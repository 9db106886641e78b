package org.outboxconnect.simulation;

import java.util.List;
import java.util.Optional;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;

class MemoryStoreTest extends StoreContractTest {

  private final Schedule schedule = new Schedule(1);
  private final MemoryServer server = new MemoryServer(schedule, MemoryServer.Standby.NONE);
  private final MemoryCommands commands = new MemoryCommands(server);
  private final CdcConfig config = CdcSimulation.config(true, false);

  @Override
  CdcConfig config() {
    return config;
  }

  @Override
  CdcStore connect() {
    return new MemoryStore(server, schedule, config, 100);
  }

  @Override
  void write(List<Event> events) {
    MemoryServer.Transaction transaction = server.begin();
    events.forEach(event -> transaction.write(event, server.slot() == null));
    transaction.commit();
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
