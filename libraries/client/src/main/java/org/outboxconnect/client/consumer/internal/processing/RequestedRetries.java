package org.outboxconnect.client.consumer.internal.processing;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.RedriveResult;
import org.outboxconnect.client.consumer.internal.Identity;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.processing.transaction.ConsumerDatabase;

/**
 * Redrives the dead letters for which an operator has requested a retry. If a schedule is
 * configured, it also redrives all dead letters on that schedule. To <i>redrive</i> a dead letter
 * is to read it from the dead-letter topic and pass it to the handler again.
 *
 * <p>The redrive normally runs on the {@code Worker}'s thread between batches. When keys are
 * processed in parallel, the redrive runs in the thread pool of {@code Lanes} instead. That class
 * never runs a redrive at the same time as a task that could create a dead letter.
 *
 * <p>Only {@link #isDue} is thread-safe.
 */
public final class RequestedRetries {

  private static final Logger LOG = System.getLogger(RequestedRetries.class.getName());
  private static final Duration INTERVAL = Duration.ofSeconds(2);

  private final Settings settings;
  private final ConsumerDatabase database;
  private final Stop stop;
  private volatile long dueAt = System.nanoTime();
  private long scheduledAt = System.nanoTime();

  /** Prepares the retries for the thread that uses this database. */
  public RequestedRetries(Settings settings, ConsumerDatabase database, Stop stop) {
    this.settings = settings;
    this.database = database;
    this.stop = stop;
  }

  /** Whether it is time to look for requests again. */
  public boolean isDue() {
    return System.nanoTime() - dueAt >= 0;
  }

  /**
   * Redrives those dead letters of these partitions whose retry has been requested, or is due on
   * the schedule.
   */
  public void run(Set<TopicPartition> partitions) {
    stop.check();
    Duration interval = settings.failures().redriveInterval();
    boolean isScheduled = interval != null && System.nanoTime() - scheduledAt >= interval.toNanos();
    try {
      Set<Identity> claimed =
          database.query(tables -> tables.retries().claim(partitions, isScheduled));
      if (!claimed.isEmpty()) {
        redrive(claimed, partitions);
      }
    } catch (InboxConsumerException failure) {
      // Only log the failure, because it does not affect new records. For example, the consumer may
      // lack the READ privilege on the dead-letter topic.
      LOG.log(Level.WARNING, "Cannot retry the requested dead letters: {0}", failure.getMessage());
    }
    dueAt = System.nanoTime() + INTERVAL.toNanos();
    if (isScheduled) {
      scheduledAt = System.nanoTime();
    }
  }

  private void redrive(Set<Identity> claimed, Set<TopicPartition> partitions) {
    try {
      RedriveResult result =
          new Redrive(settings, database)
              .run(
                  record -> {
                    stop.check();
                    return claimed.contains(Identity.of(record))
                        || claimed.contains(
                            new Identity(record.position(), record.formerMessageId()));
                  },
                  () -> database.query(tables -> tables.retries().running(partitions)));
      LOG.log(
          Level.INFO, "Inbox consumer [{0}] retried dead letters: {1}", settings.name(), result);
    } catch (Stopped stopped) {
      // Clear the interrupt flag. The interrupt was meant for the handler, and must not prevent
      // the cleanup below.
      Thread.interrupted();
      database.execute(tables -> tables.retries().postpone(partitions));
      throw stopped;
    } finally {
      database.execute(tables -> tables.retries().finish(partitions));
    }
  }
}
