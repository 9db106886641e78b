package org.outboxconnect.connect.internal.cdc.store;

import java.sql.SQLException;
import java.util.concurrent.CompletionStage;

/**
 * Decides which of a connector's two tasks is the <i>reader</i>, and which the <i>standby</i>. The
 * reader keeps the lock between its sessions. The lock only elects it; each session still excludes
 * any other through {@link PendingStore#becomeReader}.
 *
 * <p>Only tasks of the same requested restart compete, so that an earlier task which awaits that
 * restart does not keep them out.
 */
public interface ReaderLock extends AutoCloseable {

  /** The lock of a task whose role never changes. */
  enum Fixed implements ReaderLock {
    READER,
    IDLE;

    @Override
    public boolean acquire() {
      return isHeld();
    }

    @Override
    public boolean isHeld() {
      return this == READER;
    }

    @Override
    public boolean hasStoodBy() {
      return false;
    }

    @Override
    public void closeAfter(CompletionStage<?> restart) {}

    @Override
    public void close() {}
  }

  /** Takes the lock without waiting, unless this task has it, and returns whether it has. */
  boolean acquire() throws SQLException;

  /** Whether this task had the lock a moment ago. It needs no query. */
  boolean isHeld();

  /** Whether the other task had the lock before, on the same server. */
  boolean hasStoodBy();

  /**
   * Releases the lock, but keeps the other task from taking it until a restart has replaced both.
   * That task lacks what this one has learned about its failure, such as the events that a probe
   * has passed through the SMTs.
   */
  void closeAfter(CompletionStage<?> restart);

  @Override
  void close();
}
