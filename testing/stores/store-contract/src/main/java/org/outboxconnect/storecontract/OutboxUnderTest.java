package org.outboxconnect.storecontract;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.Assumptions;
import org.outboxconnect.client.OutboxEvent;

/** A new, empty outbox for one test, and what its writers, relays and operators can do to it. */
@SuppressWarnings("try") // close may throw anything
public interface OutboxUnderTest extends AutoCloseable {

  /** Begins a transaction as an application would. Several threads call it. */
  Transaction begin() throws Exception;

  /** Commits events in this order, in any number of transactions. */
  default void writeAll(List<TestEvent> events) throws Exception {
    for (TestEvent event : events) {
      try (Transaction transaction = begin()) {
        transaction.append(event);
        transaction.commit();
      }
    }
  }

  /**
   * How much the relays have read so far, in any unit, such as rows examined or bytes received.
   * Without it, the contract does not check what polls cost.
   */
  default OptionalLong reads() throws Exception {
    return OptionalLong.empty();
  }

  /**
   * Starts a relay that sends to the contract's broker.
   *
   * @param settings keys of the polling engine, in addition to those that locate the outbox
   */
  Relay startRelay(Map<String, String> settings) throws Exception;

  /** What operators see. */
  Status status() throws Exception;

  /** Takes all buckets from their owners without telling them, and returns how many had some. */
  int revokeOwnership() throws Exception;

  /** Keeps relays from marking the events that are now stored, until the result is closed. */
  AutoCloseable blockMarking() throws Exception;

  /** Requests a retry of all parked events. */
  void releaseParked() throws Exception;

  /** Discards a parked event. */
  void discard(UUID eventId) throws Exception;

  /** Deletes all published events, however recent, and returns their number. */
  long cleanUp() throws Exception;

  /** Has the published events of an aggregate sent again. */
  void replay(String aggregateType, String aggregateId) throws Exception;

  /** Closing it rolls back what is not committed. */
  interface Transaction extends AutoCloseable {

    /** Writes an event. */
    void append(TestEvent event) throws Exception;

    /** Writes an event of the client's. Without it, the contract does not check explicit topics. */
    default void append(OutboxEvent event) throws Exception {
      Assumptions.abort("The store's writer does not take the client's events");
    }

    /** Commits. */
    void commit() throws Exception;
  }

  /** Closing it stops the relay gracefully, and does nothing the second time. */
  interface Relay extends AutoCloseable {

    /** Lets nothing pass between the relay and its store, until the result is closed. */
    AutoCloseable freeze() throws Exception;
  }

  /**
   * The state of the outbox.
   *
   * @param unpublished including parked events
   * @param parked those that wait for an operator
   * @param owners the relay sessions that own buckets
   * @param ownedBuckets by all of them
   * @param delay how long unpublished events may have waited
   */
  record Status(
      long unpublished,
      long parked,
      long publishErrors,
      int owners,
      int ownedBuckets,
      Duration delay) {}
}
