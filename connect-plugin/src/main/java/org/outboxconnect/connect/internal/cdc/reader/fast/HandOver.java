package org.outboxconnect.connect.internal.cdc.reader.fast;

import io.debezium.connector.base.QueueProvider;
import io.debezium.pipeline.DataChangeEvent;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.data.Field;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Replaces the queue between Debezium's streaming thread and Connect's task. It collects the
 * records in one batch, which the task takes whole. Thread-safe.
 *
 * <p>A batch that is ready to be taken is called <i>due</i>. The batch becomes due when it is full,
 * or when the replication socket has no more data. If neither happens, the task takes the batch
 * after a short wait, whose length is proportional to the maximum number of records in a batch.
 */
final class HandOver implements QueueProvider<DataChangeEvent> {

  /**
   * Debezium's thread enqueues at least this many records per millisecond while it decodes a
   * backlog. {@link #take} uses this rate to compute how long to wait for a batch to fill.
   */
  private static final int RECORDS_PER_MILLI = 50;

  private final int maxRecords;
  private final long maxSize;
  private List<SourceRecord> batch = new ArrayList<>();
  private long size;
  private boolean due;
  private volatile int count;
  private volatile boolean full;

  /**
   * @param maxSize the size at which a batch is full. The size is the number of characters in
   *     strings plus the number of bytes in binary values. A batch exceeds this limit by at most
   *     one record.
   */
  HandOver(int maxRecords, long maxSize) {
    this.maxRecords = maxRecords;
    this.maxSize = maxSize;
  }

  @Override
  public synchronized void enqueue(DataChangeEvent event) {
    batch.add(event.getRecord());
    count = batch.size();
    size += sizeOf(event.getRecord().value());
    if (count >= maxRecords || size >= maxSize) {
      full = true;
      due = true;
    }
    if (count == 1 || full) {
      notifyAll();
    }
  }

  /**
   * Estimates the size of a value. This method counts the characters of a string, whereas
   * Debezium's estimate first encodes the string as bytes.
   */
  private static long sizeOf(@Nullable Object value) {
    if (value instanceof String text) {
      return text.length();
    } else if (value instanceof Struct struct) {
      long sum = 0;
      for (Field field : struct.schema().fields()) {
        sum += field.name().equals("source") ? 0 : sizeOf(struct.get(field));
      }
      return sum;
    } else if (value instanceof ByteBuffer bytes) {
      return bytes.remaining();
    } else if (value instanceof List<?> array) {
      return array.stream().mapToLong(each -> Long.BYTES + sizeOf(each)).sum();
    }
    return value instanceof byte[] bytes ? bytes.length : 0;
  }

  /**
   * Makes the batch due, unless it is empty. Call it when the replication socket has no more data.
   */
  void release() {
    if (count > 0) {
      wake();
    }
  }

  /** Ends the task's wait, even if the batch is empty. */
  synchronized void wake() {
    due = true;
    notifyAll();
  }

  /** Waits up to the given time while the batch is full, and returns whether it then has room. */
  @SuppressWarnings(
      "WaitNotInLoop") // No loop is needed, because the caller calls this method again.
  boolean awaitRoom(int maxMillis) throws InterruptedException {
    if (full) {
      synchronized (this) {
        if (full) {
          wait(maxMillis);
        }
      }
    }
    return !full;
  }

  /**
   * Takes the batch once it is due. The result is empty if no record arrives within {@code
   * maxMillis}.
   */
  @SuppressWarnings("WaitNotInLoop") // A spurious wakeup only makes the batch smaller.
  synchronized List<SourceRecord> take(int maxMillis) throws InterruptedException {
    if (count == 0 && !due) {
      wait(maxMillis);
    }
    if (count > 0 && !due) {
      wait(Math.max(1, maxRecords / RECORDS_PER_MILLI));
    }
    List<SourceRecord> taken = batch;
    batch = new ArrayList<>(taken.size());
    count = 0;
    size = 0;
    due = false;
    full = false;
    notifyAll();
    return taken;
  }

  /**
   * Removes and returns the first record. The task normally uses {@link #take} instead. Only
   * Debezium's own polling code calls this method, and only when the streaming thread has failed
   * but Debezium has not yet reported the failure.
   */
  @Override
  public synchronized @Nullable DataChangeEvent poll() {
    count = Math.max(0, count - 1);
    return batch.isEmpty() ? null : new DataChangeEvent(batch.remove(0));
  }

  @Override
  public int size() {
    return count;
  }

  @Override
  public String name() {
    return "outbox-hand-over";
  }

  @Override
  public void configure(Map<String, ?> settings) {}
}
