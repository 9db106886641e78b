package org.outboxconnect.simulation;

import org.outboxconnect.connect.internal.cdc.change.RowKey;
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
    return new MemoryStore(server, schedule, new Ledger(server, false), new Wire(config), 100);
  }

  @Override
  Writer begin() {
    MemoryServer.Transaction transaction = server.begin();
    return new Writer() {
      @Override
      public void write(Event event) {
        transaction.write(event);
      }

      @Override
      public void delete(Event event) {
        transaction.delete(event);
      }

      @Override
      public void end(boolean commits) {
        if (commits) {
          transaction.commit();
        }
        transaction.end();
      }
    };
  }

  @Override
  long slotPosition() {
    return server.slot();
  }

  @Override
  void dropSlot() {
    server.dropSlot();
  }

  @Override
  void restartSequence() {
    server.alterSequence(MemoryServer.FIRST, Long.MIN_VALUE, true);
  }

  @Override
  void cacheSequence() {
    long lastDrawn = server.sequence(MemoryServer.FIRST).lastDrawn();
    server.alterSequence(MemoryServer.FIRST, lastDrawn, false);
  }

  @Override
  void keepRows(boolean keeps) {
    server.keepsRows = keeps;
  }

  @Override
  void retry(RowKey key) {
    commands.retry(key);
  }

  @Override
  void correctAndRetry(RowKey key) {
    commands.correctAndRetry(key);
  }

  @Override
  void discard(RowKey key) {
    commands.discard(key);
  }
}
