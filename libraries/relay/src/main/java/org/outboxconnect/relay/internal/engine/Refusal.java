package org.outboxconnect.relay.internal.engine;

import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.RecordBatchTooLargeException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Causes;

/**
 * Why a record was not published. Under Connect, it is complete only once the worker has moved on
 * to the next record.
 */
public final class Refusal {

  /** The record was not at fault, and may be sent again at once. */
  public static final Refusal CANCELLED = new Refusal(false);

  /** What the engine does with the event. */
  public enum Consequence {
    /** It waits with all others of its topic or partition. */
    SUSPEND_TOPIC,
    /** It is sent again, however often, because nothing shows that it is at fault. */
    RETRY,
    /** It is sent again, and parked after its last attempt. */
    COUNT_ATTEMPT,
    PARK
  }

  private final Consequence byDefault;
  private final @Nullable String chainCause;
  private volatile @Nullable Exception error;
  private Partition partition = Partition.ALL;

  /**
   * Creates it without an error.
   *
   * @param isOutageByDefault the verdict as long as the producer's error is unknown
   */
  public Refusal(boolean isOutageByDefault) {
    this(isOutageByDefault ? Consequence.SUSPEND_TOPIC : Consequence.COUNT_ATTEMPT, null);
  }

  private Refusal(Consequence byDefault, @Nullable String chainCause) {
    this.byDefault = byDefault;
    this.chainCause = chainCause;
  }

  /** Creates it for the exception of an SMT or a converter, by its name. */
  public static Refusal inChain(String cause, Consequence consequence) {
    return new Refusal(consequence, cause);
  }

  /** Creates it with the producer's error, if that is known. */
  public static Refusal of(@Nullable Exception error) {
    Refusal refusal = new Refusal(false);
    refusal.error = error;
    return refusal;
  }

  /** Creates it for an error that says nothing about the topic's other partitions. */
  public static Refusal of(Exception error, Partition partition) {
    Refusal refusal = of(error);
    refusal.partition = partition;
    return refusal;
  }

  /** The part of the topic that an outage concerns. */
  public Partition partition() {
    return partition;
  }

  /** Adds the producer's error. */
  public void explain(Exception cause) {
    error = cause;
  }

  /** Whether any other record for the topic would have been refused too. */
  public boolean isOutage() {
    return consequence() == Consequence.SUSPEND_TOPIC;
  }

  Consequence consequence() {
    Exception known = error;
    if (known == null) {
      return byDefault;
    }
    return concernsRecord(known) ? Consequence.COUNT_ATTEMPT : Consequence.SUSPEND_TOPIC;
  }

  boolean isInChain() {
    return chainCause != null;
  }

  /** What an operator should look at during an outage. */
  String suspects() {
    return isInChain()
        ? "the SMTs and converters, and the services that they call"
        : "the producer's ACLs and credentials, and the brokers";
  }

  private static boolean concernsRecord(Exception error) {
    return error instanceof RecordTooLargeException
        || error instanceof RecordBatchTooLargeException
        || error instanceof InvalidRecordException
        || error instanceof CorruptRecordException
        || error instanceof InvalidTimestampException
        || error instanceof InvalidTopicException;
  }

  boolean isExplained() {
    return error != null;
  }

  /** For messages. Only the error's class, because a broker's validator can quote the record. */
  public String cause() {
    Exception known = error;
    return known == null
        ? Objects.requireNonNullElse(chainCause, "the worker's log has the cause")
        : missingClass(known).orElse(known.getClass().getSimpleName());
  }

  /** Says what to add to the class path, if that is why Kafka's client has failed. */
  public static Optional<String> missingClass(Exception error) {
    return Causes.of(error, ClassNotFoundException.class)
        .findFirst()
        .map(
            missing ->
                "class [%s] is missing; add its library, or correct the setting that needs it, such as compression.type"
                    .formatted(missing.getMessage()));
  }
}
