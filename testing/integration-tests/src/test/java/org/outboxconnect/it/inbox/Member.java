package org.outboxconnect.it.inbox;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import javax.sql.DataSource;
import org.outboxconnect.client.consumer.DeadLetterReason;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.client.consumer.InboxListener;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.RecordPosition;
import org.outboxconnect.it.inbox.Journal.Entry;

/** One member of a consumer's group. It notes what happens to it, and stops at gates. */
final class Member implements InboxListener {

  private final Subject subject;
  private final Journal journal;
  private final Handling handling;
  private final Runnable whenAssigned;
  private final BooleanSupplier othersHadPartitions;
  private final Reading reading;
  private volatile boolean leaving;
  private boolean wasAssigned;

  // With parallel keys, several threads call the handler. The listener hears of a commit on the
  // thread that made the call, but a failure can be counted on another, so it goes by position.
  private static final ThreadLocal<Event> COMMITTING = new ThreadLocal<>();
  private final Map<RecordPosition, Event> called = new ConcurrentHashMap<>();

  /**
   * @param whenAssigned runs when it is given partitions
   * @param othersHadPartitions whether another living member has had some, so that even the first
   *     ones of this member may have moved
   */
  Member(
      Subject subject,
      Handling handling,
      String bootstrapServers,
      DataSource dataSource,
      Runnable whenAssigned,
      BooleanSupplier othersHadPartitions) {
    this.subject = subject;
    this.journal = new Journal(dataSource);
    this.handling = handling;
    this.whenAssigned = whenAssigned;
    this.othersHadPartitions = othersHadPartitions;
    this.reading =
        subject.hasInbox()
            ? withInbox(subject.builder(bootstrapServers, dataSource))
            : new NaiveConsumer(subject, bootstrapServers, dataSource, this::handle, this);
  }

  private Reading withInbox(InboxConsumer.Builder builder) {
    if (subject.plan().setup().byBatch()) {
      builder.batchHandler((connection, messages) -> {
        for (InboxMessage message : messages) {
          handle(connection, message);
        }
      });
    } else {
      builder.handler(this::handle);
    }
    InboxConsumer consumer = builder.listener(this).build();
    return new Reading() {
      @Override
      public void run() {
        consumer.run();
      }

      @Override
      public void close() {
        consumer.close();
      }
    };
  }

  private void handle(Connection connection, InboxMessage message) throws SQLException {
    handle(connection, message.position(), message.id());
  }

  private void handle(Connection connection, RecordPosition position, UUID id) throws SQLException {
    Event event = handling.event(id);
    called.put(position, event);
    handling.handle(connection, event);
    if (event.gate() == Gate.COMMITTED) {
      COMMITTING.set(event);
    }
  }

  /** Reads on this thread until {@link #leave}. */
  void run() {
    try {
      reading.run();
    } catch (RuntimeException | Error failure) {
      failure.printStackTrace(); // to the log of this process
      journal.note(subject.name(), Entry.MEMBER_FAILED, null);
    }
  }

  /** Leaves the group. */
  void leave() {
    leaving = true;
    reading.close();
  }

  @Override
  public void applied(int firstTime, int duplicates, Duration took) {
    if (duplicates > 0) {
      journal.note(subject.name(), Entry.REPEAT, null);
    }
    handling.stopAt(Gate.COMMITTED, COMMITTING.get());
  }

  @Override
  public void attemptFailed(RecordPosition position, int attempt, Throwable failure) {
    handling.stopAt(Gate.ATTEMPT_FAILED, called.get(position));
  }

  @Override
  public void deadLettered(RecordPosition position, DeadLetterReason reason, int attempts) {
    if (reason == DeadLetterReason.FAILED) {
      handling.stopAt(Gate.SET_ASIDE, called.get(position));
    }
  }

  @Override
  public void partitionsAssigned(int partitions) {
    if (partitions > 0) {
      if ((wasAssigned || othersHadPartitions.getAsBoolean()) && !leaving) {
        journal.note(subject.name(), Entry.REBALANCE, null);
      }
      wasAssigned = true;
      whenAssigned.run();
    }
  }

  @Override
  public void partitionsRevoked(int partitions, boolean lost) {
    if (partitions > 0 && !leaving) {
      journal.note(subject.name(), Entry.REBALANCE, null);
    }
  }

  /** What reads and applies, with the inbox or without. */
  interface Reading {
    void run();

    void close();
  }
}
