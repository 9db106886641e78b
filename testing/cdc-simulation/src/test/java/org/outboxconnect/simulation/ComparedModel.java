package org.outboxconnect.simulation;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;

/** The simulation's model of the database, as one side of a comparison. */
final class ComparedModel implements ComparedDatabase {

  private final MemoryServer server;
  private final MemoryCopies copies;
  private final CdcStore store;
  private final Map<Integer, MemoryServer.Transaction> open = new HashMap<>();
  private long nowMicros;

  ComparedModel(Defect defect) {
    this.server = new MemoryServer(() -> nowMicros, MemoryServer.Standby.NONE, defect);
    this.copies = new MemoryCopies(server, defect);
    this.store = new MemoryStore(copies, new Schedule(0), CdcSimulation.config(true, false), 100);
  }

  @Override
  public State state() {
    Tables tables = server.tables();
    List<MemoryServer.Commit> inSlot =
        server.slot() == null ? List.of() : server.commitsFrom(server.slot().confirmedLsn());
    return new State(
        inSlot.stream()
            .flatMap(commit -> commit.changes().stream())
            .map(MemoryServer.Change::event)
            .filter(Objects::nonNull)
            .map(Event::number)
            .toList(),
        tables.copies.values().stream().map(Event::number).toList(),
        tables.flags().stream().map(flag -> Event.numberOf(flag.id())).toList(),
        tables.gap);
  }

  @Override
  public CdcStore store() {
    return store;
  }

  @Override
  public void setClock(long micros) {
    nowMicros = micros;
  }

  @Override
  public void write(int writer, Event event) {
    copies.write(open.computeIfAbsent(writer, unused -> server.begin()), event);
  }

  @Override
  public void endTransaction(int writer, boolean commits) {
    MemoryServer.Transaction transaction = open.remove(writer);
    if (commits) {
      transaction.commit();
    } else {
      transaction.rollBack();
    }
  }

  @Override
  public long markWal() {
    return server.begin().commit().endLsn();
  }

  @Override
  public void setCopyAfter(CopyAfter setting) {
    copies.setCopyAfter(setting);
  }

  @Override
  public List<Integer> settleCopies(int maxRows, List<Integer> passed) {
    long limitLsn =
        server.tables().copies.entrySet().stream()
            .filter(copy -> !passed.contains(copy.getValue().number()))
            .mapToLong(Map.Entry::getKey)
            .min()
            .orElse(Long.MAX_VALUE);
    return List.of(copies.restore(maxRows), copies.deletePassed(maxRows, limitLsn));
  }

  @Override
  public void dropSlot() {
    server.dropSlot();
  }

  @Override
  public void createSlot() {
    server.createSlot();
  }

  @Override
  public void recordGap() {
    new MemoryRecovery(copies).step(1);
  }

  @Override
  public int restoreBatch(int maxRows) {
    return copies.restore(maxRows);
  }

  @Override
  public void slotGone() {
    copies.slotGone();
  }

  @Override
  public void slotMade() {
    copies.slotMade();
  }

  @Override
  public void recover() {
    new MemoryRecovery(copies).finish();
  }

  @Override
  public void clearGap() {
    server.gaps.clear();
  }
}
