package org.outboxconnect.relay.internal.engine;

import java.util.List;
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
 * Why a record was not published. Under Kafka Connect, the producer's error can be added after the
 * refusal was created (see {@link #explain}), so a refusal is complete only once the worker has
 * moved on to the next record.
 */
public final class Refusal {

  /** The refusal of a record that was not at fault, and may be sent again at once. */
  public static final Refusal CANCELLED = new Refusal(false);

  /**
   * The stored reason of an event that failed in an SMT or a converter with an unknown exception.
   */
  public static final String UNKNOWN_IN_CHAIN = "chain-failure";

  private static final List<Class<?>> ERRORS_OF_RECORD =
      List.of(
          RecordTooLargeException.class,
          RecordBatchTooLargeException.class,
          InvalidRecordException.class,
          CorruptRecordException.class,
          InvalidTimestampException.class,
          InvalidTopicException.class);

  /** What the relay does with the refused event. */
  public enum Consequence {
    /**
     * The event waits with all others of its topic or partition. Such a refusal is called an
     * <i>outage</i>.
     */
    SUSPEND_TOPIC,
    /** The event is retried without limit, because nothing shows that it is at fault. */
    RETRY,
    /** The event is retried, and parked after its last attempt. */
    COUNT_ATTEMPT,
    PARK
  }

  private final Consequence byDefault;
  private final @Nullable String statedCause;
  private final boolean isInChain;
  private volatile @Nullable Exception error;
  private Partition partition = Partition.ALL;

  /**
   * Creates a refusal whose error is not known yet.
   *
   * @param isOutageByDefault whether it counts as an outage while the producer's error is unknown
   */
  public Refusal(boolean isOutageByDefault) {
    this(isOutageByDefault ? Consequence.SUSPEND_TOPIC : Consequence.COUNT_ATTEMPT, null, false);
  }

  private Refusal(Consequence byDefault, @Nullable String statedCause, boolean isInChain) {
    this.byDefault = byDefault;
    this.statedCause = statedCause;
    this.isInChain = isInChain;
  }

  /** Creates a refusal for an exception in an SMT or a converter, given the exception's name. */
  public static Refusal inChain(String cause, Consequence consequence) {
    return new Refusal(consequence, cause, true);
  }

  /**
   * Creates a refusal for a record that is not sent, because of what Kafka reports about its topic.
   */
  public static Refusal ofTopic(String cause) {
    return new Refusal(Consequence.SUSPEND_TOPIC, cause, false);
  }

  /**
   * Creates a refusal for a record that is not sent, because of what Kafka reports about its
   * partition.
   */
  public static Refusal ofPartition(String cause, Partition partition) {
    Refusal refusal = ofTopic(cause);
    refusal.partition = partition;
    return refusal;
  }

  /**
   * Whether the stored reason of a parked event stands for a failure in an SMT or a converter. Such
   * a reason is either {@link #UNKNOWN_IN_CHAIN} or the name of an exception. The other reasons can
   * be told apart: validation rules have names in lower case, and Kafka refuses a record only with
   * one of a few known exceptions.
   */
  static boolean isReasonInChain(String reason) {
    boolean isException = !reason.isEmpty() && Character.isUpperCase(reason.charAt(0));
    return reason.equals(UNKNOWN_IN_CHAIN)
        || (isException
            && ERRORS_OF_RECORD.stream().noneMatch(type -> type.getSimpleName().equals(reason)));
  }

  /** Creates a refusal with the producer's error, if that is known. */
  public static Refusal of(@Nullable Exception error) {
    Refusal refusal = new Refusal(false);
    refusal.error = error;
    return refusal;
  }

  /** Creates a refusal for an error that implies nothing about the topic's other partitions. */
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
    return isInChain;
  }

  /** What an operator should look at during an outage. */
  String suspects() {
    return isInChain()
        ? "the SMTs and converters, and the services that they call"
        : "the brokers, and the producer's ACLs and credentials";
  }

  private static boolean concernsRecord(Exception error) {
    return ERRORS_OF_RECORD.stream().anyMatch(type -> type.isInstance(error));
  }

  boolean isExplained() {
    return error != null;
  }

  /**
   * Describes the cause for messages. It names only the error's class, because a broker's validator
   * can quote the record.
   */
  public String cause() {
    Exception known = error;
    return known == null
        ? Objects.requireNonNullElse(statedCause, "the worker's log has the cause")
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
