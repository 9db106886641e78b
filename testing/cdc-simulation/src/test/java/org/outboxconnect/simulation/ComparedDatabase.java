package org.outboxconnect.simulation;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;

/** What an {@link OperationSequence} does to both the model and PostgreSQL. */
interface ComparedDatabase {

  /**
   * The numbers of the events in each place, in their order.
   *
   * @param gap null if there is none
   */
  record State(List<Integer> slot, List<Integer> copies, List<Integer> fallbackRows, Gap gap) {}

  State state() throws SQLException;

  /** The connector's connection. */
  CdcStore store();

  /** The clock stands still until the next call. */
  void setClock(long micros) throws SQLException;

  /** Begins a transaction unless this writer has one. */
  void write(int writer, Event event) throws SQLException;

  void endTransaction(int writer, boolean commits) throws SQLException;

  /** Commits something that the slot ignores, and returns a new LSN that it can advance to. */
  long markWal() throws SQLException;

  void setCopyAfter(CopyAfter setting) throws SQLException;

  /**
   * Returns how many copies it has restored and deleted.
   *
   * @param passed the copies before PostgreSQL's {@code restart_lsn}, whose lag is unpredictable
   */
  List<Integer> settleCopies(int maxRows, List<Integer> passed) throws SQLException;

  void dropSlot() throws SQLException;

  void createSlot() throws SQLException;

  /** The first commit of the recovery of a missing slot. */
  void recordGap() throws SQLException;

  int restoreBatch(int maxRows) throws SQLException;

  void slotGone() throws SQLException;

  void slotMade() throws SQLException;

  /** A whole recovery, without resending retained rows. */
  void recover() throws SQLException;

  void clearGap() throws SQLException;
}
