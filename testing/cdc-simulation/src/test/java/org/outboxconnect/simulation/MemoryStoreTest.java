package org.outboxconnect.simulation;

import java.util.List;
import java.util.Optional;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;

class MemoryStoreTest extends StoreContractTest {

  private final Schedule schedule = new Schedule(1);
  private final MemoryServer server =
      new MemoryServer(schedule::micros, MemoryServer.Standby.NONE, Defect.NONE);
  private final MemoryCopies copies = new MemoryCopies(server, Defect.NONE);
  private final MemoryCommands commands = new MemoryCommands(server);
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
    events.forEach(event -> copies.write(transaction, event));
    transaction.commit();
  }

  @Override
  void copyEveryEvent() {
    copies.setCopyAfter(CopyAfter.ZERO);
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
    new MemoryRecovery(copies).finish();
    commands.resend();
  }

  @Override
  void retry(String id) {
    commands.retry(id);
  }

  @Override
  void correctAndRetry(String id) {
    commands.correctAndRetry(id);
  }

  @Override
  void discard(String id) {
    commands.discard(id);
  }

  @Override
  boolean hasGap() {
    return server.tables().gap != null;
  }
}
