package org.outboxconnect.connect.internal.delivery.worker;

import java.util.AbstractList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.engine.Refusal;

/**
 * The list of records that a task's {@code poll} returns to Connect. Connect transforms and sends
 * each record before it asks the list's iterator for the next one. The iterator therefore knows
 * which record Connect is working on.
 *
 * <p>Connect normally iterates over all the records. There are three exceptions:
 *
 * <ul>
 *   <li>After a retriable error, Connect stops iterating, and later continues with a {@link
 *       #subList} of the remaining records.
 *   <li>This class can end the batch early. The iterator then reports that no records remain.
 *   <li>If the task fails, Connect abandons the batch. Connect does not tell the task about the
 *       failure, and does not call {@code poll} again. {@link #unfinished} shows at which record
 *       Connect has stopped.
 * </ul>
 */
public final class Batch extends AbstractList<SourceRecord> {

  /**
   * A listener that is told, on the task's thread, how far Connect has got in the batch. Its
   * methods can throw to fail the task.
   */
  public interface Follower {
    /** Called when Connect takes a record. */
    void recordBegins(SourceRecord record);

    /** Called when Connect has finished with a record. */
    Next recordEnds(SourceRecord record);

    /** Called when the batch ends early, with the number of records that Connect does not get. */
    void recordsAreLeft(int count);

    /** Called when Connect has finished with the batch. */
    void batchEnds();
  }

  /** Whether Connect gets the next record of the batch. */
  public enum Next {
    CONTINUE,
    END_BATCH
  }

  private final List<SourceRecord> records;
  private final Follower follower;
  private volatile @Nullable SourceRecord current;
  private volatile @Nullable Refusal refusal;
  private boolean isSplit;

  /** Wraps the records of a poll, and reports their progress to the follower. */
  public Batch(List<SourceRecord> records, Follower follower) {
    this.records = records;
    this.follower = follower;
  }

  /**
   * Notes that the producer or Kafka has refused a record. If the cause is an outage, the batch
   * ends early. An outage is a problem that does not lie in the record itself, so any other record
   * for the topic would have been refused too.
   *
   * <p>Suppose that record A is refused during an outage, and that the batch continued with record
   * B. That would cause two problems. First, the send of B and each further send could block while
   * the producer waits for metadata. Second, if the outage ended during such a wait, B would reach
   * Kafka before A is sent again.
   */
  public void refused(Refusal latest) {
    refusal = latest;
  }

  /**
   * Whether Connect has interrupted the batch after a retriable error, and has taken the rest with
   * {@link #subList}.
   */
  boolean isSplit() {
    return isSplit;
  }

  /** The record that Connect has taken from the iterator but has not finished with, or null. */
  @Nullable SourceRecord unfinished() {
    return current;
  }

  @Override
  public SourceRecord get(int index) {
    return records.get(index);
  }

  @Override
  public int size() {
    return records.size();
  }

  /**
   * Returns a part of the batch, and notes that the batch is split. Connect calls this to continue
   * with the rest after a retriable error.
   */
  @Override
  public List<SourceRecord> subList(int from, int to) {
    current = null;
    isSplit = true;
    return new AbstractList<>() {
      @Override
      public SourceRecord get(int index) {
        return records.get(from + index);
      }

      @Override
      public int size() {
        return to - from;
      }

      @Override
      public List<SourceRecord> subList(int first, int end) {
        return Batch.this.subList(from + first, from + end);
      }

      @Override
      public Iterator<SourceRecord> iterator() {
        return follow(from, to);
      }
    };
  }

  @Override
  public Iterator<SourceRecord> iterator() {
    return follow(0, records.size());
  }

  private Iterator<SourceRecord> follow(int from, int to) {
    return new Iterator<>() {
      private int taken = from;

      @Override
      public boolean hasNext() {
        WriterTrace.leave();
        Refusal latest = refusal;
        SourceRecord last = current;
        Next next = last == null ? Next.CONTINUE : follower.recordEnds(last);
        if (next == Next.END_BATCH || (latest != null && latest.isOutage())) {
          follower.recordsAreLeft(to - taken);
          taken = to;
        }
        if (taken < to) {
          return true;
        }
        follower.batchEnds();
        current = null;
        return false;
      }

      @Override
      public SourceRecord next() {
        if (taken == to) {
          throw new NoSuchElementException();
        }
        SourceRecord record = records.get(taken++);
        follower.recordBegins(record);
        current = record;
        return record;
      }
    };
  }
}
