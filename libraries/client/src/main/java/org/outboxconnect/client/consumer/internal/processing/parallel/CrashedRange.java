package org.outboxconnect.client.consumer.internal.processing.parallel;

import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The records of a partition that its previous owner had read, but not finished, when it crashed.
 * They run in parallel like any others, because most crashes are not caused by a record. However, a
 * call that can have caused the crash is <em>noted</em> in the database while it runs. After a
 * second crash, the notes show the few records that were running. Not thread-safe.
 *
 * <p>A note costs two transactions, so this class rules out the records that cannot have been
 * running. If it errs, for example because the previous owner had more threads, the next crash
 * finds no note and counts as a first crash again.
 */
final class CrashedRange {

  private final int threads;

  /**
   * The keys of which this process has applied a record. The previous owner had not finished that
   * record, so it had not started the later records of the key.
   */
  private final Set<@Nullable String> clearedKeys = new HashSet<>();

  private long clearedTo;
  private long end;

  /** Creates the range of the offsets below {@code end}, which is 0 if there was no crash. */
  CrashedRange(long end, int threads) {
    this.end = end;
    this.threads = threads;
  }

  long end() {
    return end;
  }

  boolean mayHaveCausedCrash(long offset, @Nullable String key) {
    return offset < end && !clearedKeys.contains(key);
  }

  /** Notes that the handler has applied a record without a crash. */
  void applied(long offset, @Nullable String key) {
    if (mayHaveCausedCrash(offset, key)) {
      clearedKeys.add(key);
      clearedTo = Math.max(clearedTo, offset + 1);
      if (clearedKeys.size() >= threads) {
        // The lowest records start first. These were enough to occupy all threads of the previous
        // owner, so it had not started any later record.
        end = clearedTo;
      }
    }
  }
}
