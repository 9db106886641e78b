package org.outboxconnect.simulation;

import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.SimulatedTask;
import org.outboxconnect.connect.internal.delivery.worker.ProducerLink;

/** Connect's way through the result of a poll. It can stay at a record for many steps. */
final class MemoryTaskThread {

  /**
   * How a worker differs from others.
   *
   * @param retrySeconds {@code errors.retry.timeout}
   * @param skipsAfterRetries as before Connect 4.0
   * @param describesTopics as with topic creation
   */
  record Habits(int retrySeconds, boolean skipsAfterRetries, boolean describesTopics) {}

  /** Connect has failed the task. */
  static final class Failed extends RuntimeException {
    private static final long serialVersionUID = 1;

    Failed(String cause) {
      super(cause, null, false, false);
    }
  }

  private enum Stage {
    BETWEEN_RECORDS,
    IN_CHAIN,
    AWAITING_TOPIC
  }

  private final Habits habits;
  private final MemoryChain chain;
  private final MemoryProducer producer;
  private final Schedule schedule;
  private final Set<String> described = new HashSet<>();
  private Iterator<SourceRecord> batch;
  private Stage stage = Stage.BETWEEN_RECORDS;
  private SourceRecord current;
  private long retriesEndNanos;
  int skippedRecords;
  int recordErrors;

  MemoryTaskThread(Habits habits, MemoryChain chain, MemoryProducer producer, Schedule schedule) {
    this.habits = habits;
    this.chain = chain;
    this.producer = producer;
    this.schedule = schedule;
  }

  boolean hasBatch() {
    return batch != null;
  }

  boolean isRetrying() {
    return stage == Stage.IN_CHAIN;
  }

  void begin(List<SourceRecord> records) {
    batch = records.isEmpty() ? Collections.emptyIterator() : records.iterator();
  }

  /** Goes on until the batch ends, or until it has to wait. */
  void send(SimulatedTask task, ProducerLink link) {
    while (stage != Stage.BETWEEN_RECORDS || takeNext()) {
      if (stage == Stage.IN_CHAIN && !leaveChain(task, link)) {
        return;
      } else if (stage == Stage.AWAITING_TOPIC) {
        if (producer.isMissing(current) || producer.isFull()) {
          return;
        }
        producer.send(current);
        stage = Stage.BETWEEN_RECORDS;
      }
    }
    batch = null;
  }

  private boolean takeNext() {
    try {
      if (!batch.hasNext()) {
        return false;
      }
    } catch (ConnectException ofTask) {
      throw new Failed(ofTask.getMessage());
    }
    current = batch.next();
    stage = Stage.IN_CHAIN;
    retriesEndNanos = schedule.nanos() + TimeUnit.SECONDS.toNanos(habits.retrySeconds);
    return true;
  }

  /** Returns false while it retries. */
  private boolean leaveChain(SimulatedTask task, ProducerLink link) {
    if (!chain.passes(current)) {
      if (schedule.nanos() < retriesEndNanos) {
        return false;
      }
      stage = Stage.BETWEEN_RECORDS;
      recordErrors++;
      if (!habits.skipsAfterRetries) {
        throw new Failed("the chain fails for " + producer.nameOf(current));
      }
      skippedRecords++;
      task.commitRecord(current, null);
      return true;
    }
    stage = Stage.BETWEEN_RECORDS;
    if (chain.drops(current)) {
      schedule.note("an SMT drops " + producer.nameOf(current));
      task.commitRecord(current, null);
      return true;
    } else if (producer.hasFailed()) {
      throw new Failed("Kafka has failed it");
    } else if (habits.describesTopics
        && described.add(producer.topicOf(current))
        && producer.isDenied(current)) {
      throw new Failed("it may not describe " + producer.topicOf(current));
    }
    link.sending(producer.topicOf(current));
    stage = Stage.AWAITING_TOPIC;
    return true;
  }

  /**
   * Connect closes the producer of a task that does not stop, and drops a record that it retries.
   */
  void cancelIfBlocked(SimulatedTask task, ProducerLink link) {
    if (stage == Stage.BETWEEN_RECORDS) {
      return;
    }
    link.close();
    if (stage == Stage.IN_CHAIN) {
      task.commitRecord(current, null);
      try {
        boolean hasNext = batch.hasNext();
        throw new AssertionError("The task goes on after a dropped record: " + hasNext);
      } catch (ConnectException expected) {
        schedule.note("the cancelled task fails at " + producer.nameOf(current));
      }
    }
  }
}
