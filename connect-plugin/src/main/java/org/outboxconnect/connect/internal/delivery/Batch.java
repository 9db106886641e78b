package org.outboxconnect.connect.internal.delivery;

import java.util.AbstractList;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.IntConsumer;
import java.util.function.Predicate;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.engine.Refusal;

/**
 * The result of a poll, which follows Connect's progress through it. Connect transforms and sends
 * each record before it asks for the next one, and leaves a batch unfinished only when the task
 * fails. It does not tell the task about that failure, and does not call {@code poll} again.
 */
final class Batch extends AbstractList<SourceRecord> {

  private final List<SourceRecord> records;
  private final Predicate<SourceRecord> endsAfter;
  private final Runnable afterSend;
  private final IntConsumer takeBack;
  private volatile @Nullable SourceRecord current;
  private volatile @Nullable Refusal refusal;
  private boolean split;

  /**
   * @param endsAfter gets each record that Connect has got past, and can throw
   * @param afterSend runs after the last record was sent, as the task's only chance to throw its
   *     own error for a failed send
   * @param takeBack gets the number of records that are left if the batch ends early
   */
  Batch(
      List<SourceRecord> records,
      Predicate<SourceRecord> endsAfter,
      Runnable afterSend,
      IntConsumer takeBack) {
    this.endsAfter = endsAfter;
    this.records = records;
    this.afterSend = afterSend;
    this.takeBack = takeBack;
  }

  /**
   * Ends the batch if this is an outage. Each further send could wait for metadata, and would
   * arrive out of order if the outage ended meanwhile.
   */
  void refused(Refusal latest) {
    refusal = latest;
  }

  /** Whether Connect has interrupted the batch since the previous call. */
  boolean wasSplit() {
    boolean was = split;
    split = false;
    return was;
  }

  /** The record that Connect has taken and not got past. */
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

  /** Connect continues with the rest after a retriable error. */
  @Override
  public List<SourceRecord> subList(int from, int to) {
    current = null;
    split = true;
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
        if ((last != null && endsAfter.test(last)) || (latest != null && latest.isOutage())) {
          takeBack.accept(to - taken);
          taken = to;
        }
        if (taken < to) {
          return true;
        }
        afterSend.run();
        current = null;
        return false;
      }

      @Override
      public SourceRecord next() {
        if (taken == to) {
          throw new NoSuchElementException();
        }
        SourceRecord record = records.get(taken++);
        current = record;
        return record;
      }
    };
  }
}
