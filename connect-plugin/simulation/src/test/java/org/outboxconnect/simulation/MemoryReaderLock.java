package org.outboxconnect.simulation;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.ReaderLock;
import org.outboxconnect.connect.internal.delivery.restart.StandingRestart;

/** One task's connection for the reader's lock. The task notices its end only some time later. */
final class MemoryReaderLock implements ReaderLock {

  private enum State {
    DISCONNECTED,
    STANDBY,
    READER,
    AWAITING_RESTART
  }

  private final MemoryServer server;
  private final String restartId;
  private final String index;
  private State state = State.DISCONNECTED;
  private int serverStarts;
  private boolean seemsHeld;
  private boolean hasStoodBy;

  MemoryReaderLock(MemoryServer server, Map<String, String> settings) {
    this.server = server;
    this.restartId = settings.get(StandingRestart.ID_KEY);
    this.index = settings.get(CdcConfig.TASK_INDEX);
    server.readerLocks.add(this);
  }

  @Override
  public boolean acquire() {
    if (state() != State.READER) {
      hasStoodBy = state() == State.STANDBY;
      state =
          server.readerLocks.stream().anyMatch(this::isKeptOutBy) ? State.STANDBY : State.READER;
      serverStarts = server.starts();
    }
    keepAlive();
    return seemsHeld;
  }

  private boolean isKeptOutBy(MemoryReaderLock other) {
    return Objects.equals(restartId, other.restartId)
        && (other.state() == State.READER
            || (other.state() == State.AWAITING_RESTART && !other.index.equals(index)));
  }

  private State state() {
    return serverStarts == server.starts() ? state : State.DISCONNECTED;
  }

  void keepAlive() {
    seemsHeld = state() == State.READER;
  }

  @Override
  public boolean isHeld() {
    return seemsHeld;
  }

  @Override
  public boolean hasStoodBy() {
    return hasStoodBy;
  }

  /** The worker closes the connection when its task is restarted. */
  @Override
  public void closeAfter(CompletionStage<?> restart) {
    state = state() == State.READER ? State.AWAITING_RESTART : State.DISCONNECTED;
  }

  @Override
  public void close() {
    state = State.DISCONNECTED;
  }
}
