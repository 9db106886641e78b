package org.outboxconnect.simulation;

import java.util.List;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;

class MemoryStoreTest extends StoreContractTest {

  private final Schedule schedule = new Schedule(1);
  private final MemoryServer server =
      new MemoryServer(schedule::micros, MemoryServer.Standby.NONE, Defect.NONE);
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
    events.forEach(transaction::write);
    transaction.commit();
  }

  @Override
  void dropSlot() {
    server.dropSlot();
  }

  @Override
  void advanceSlot(long lsn) {
    server.hadStreamFault = true;
    server.confirm(lsn);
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
    return server.tables().hasGap;
  }
}
