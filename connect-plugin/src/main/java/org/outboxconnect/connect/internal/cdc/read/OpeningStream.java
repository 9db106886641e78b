package org.outboxconnect.connect.internal.cdc.read;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * A stream that has no changes until another thread has opened it. Debezium needs seconds for its
 * first start in a worker, and the tables supply the events meanwhile.
 */
public final class OpeningStream implements ChangeStream {

  private static final long WAIT_MILLIS = 20;

  private final Ticker ticker;
  private volatile @Nullable ChangeStream opened;
  private boolean isClosed;

  public OpeningStream(Ticker ticker) {
    this.ticker = ticker;
  }

  /** Continues with the opened stream, or closes it if it has come too late. */
  public synchronized void continueWith(ChangeStream stream) {
    if (isClosed) {
      stream.close();
    } else {
      opened = stream;
    }
  }

  @Override
  public List<SourceRecord> poll() throws SQLException, InterruptedException {
    ChangeStream stream = opened;
    if (stream == null) {
      ticker.sleep(WAIT_MILLIS);
      return List.of();
    }
    return stream.poll();
  }

  @Override
  public void verify(Moment moment) throws SQLException {
    requireNonNull(opened).verify(moment);
  }

  @Override
  public boolean mayHaveDroppedChanges() {
    return requireNonNull(opened).mayHaveDroppedChanges();
  }

  @Override
  public void confirm(Position position) throws SQLException, InterruptedException {
    requireNonNull(opened).confirm(position);
  }

  @Override
  public synchronized void close() {
    isClosed = true;
    if (opened != null) {
      opened.close();
    }
  }
}
