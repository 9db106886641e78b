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
 * Describes why a record was not published. In the names of this class, the <i>chain</i> is the
 * connector's SMTs and converters.
 *
 * <p>Under Kafka Connect, the worker can report a record as not published before the producer has
 * reported the error. The refusal is then created without an error, and {@link #explain} adds the
 * error later. Adding the error can change the refusal's {@link Consequence}, so a caller can rely
 * on such a refusal only once the worker has moved on to the next record.
 */
public final class Refusal {

  /**
   * The refusal for a send that was cancelled, for example because the producer was closed. The
   * record was not at fault, and may be sent again at once.
   */
  public static final Refusal CANCELLED = new Refusal(false);

  /**
   * The reason that is stored with a parked event, if the event failed in an SMT or a converter and
   * the exception is not known.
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
     * The event and all other events of its topic or partition wait until that topic or partition
     * accepts records again. Such a refusal is called an <i>outage</i>.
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
   * @param isOutageByDefault whether to assume an outage of the whole topic until {@link #explain}
   *     adds the producer's error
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
   * Creates a refusal for a record that the relay does not even try to send, because Kafka reports
   * that the topic cannot accept records. For example, the topic may be missing.
   */
  public static Refusal ofTopic(String cause) {
    return new Refusal(Consequence.SUSPEND_TOPIC, cause, false);
  }

  /**
   * Creates a refusal for a record that the relay does not even try to send, because Kafka reports
   * that the record's partition is unavailable.
   */
  public static Refusal ofPartition(String cause, Partition partition) {
    Refusal refusal = ofTopic(cause);
    refusal.partition = partition;
    return refusal;
  }

  /**
   * Whether the stored reason of a parked event stands for a failure in an SMT or a converter. The
   * text of the reason shows why the event was parked:
   *
   * <ul>
   *   <li>If the event has broken a validation rule, the reason is the rule's name, which is in
   *       lower case.
   *   <li>If Kafka has refused the individual record, the reason is the name of one of the
   *       exceptions in {@link #ERRORS_OF_RECORD}.
   *   <li>If an SMT or a converter has failed, the reason is the name of any other exception, or
   *       {@link #UNKNOWN_IN_CHAIN}.
   * </ul>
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

  /**
   * Creates a refusal for an error that concerns only the given partition. The topic's other
   * partitions may still accept records.
   */
  public static Refusal of(Exception error, Partition partition) {
    Refusal refusal = of(error);
    refusal.partition = partition;
    return refusal;
  }

  /**
   * The partition that is affected if this refusal is an outage; {@link Partition#ALL} if the whole
   * topic is affected.
   */
  public Partition partition() {
    return partition;
  }

  /** Adds the producer's error. */
  public void explain(Exception cause) {
    error = cause;
  }

  /**
   * Whether every other record for the same topic, or for the affected {@link #partition()}, would
   * have been refused too.
   */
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
   * Describes the cause for a log or error message. The description names the error's class but
   * omits its message, because a broker that validates records can quote the record in that
   * message.
   */
  public String cause() {
    Exception known = error;
    return known == null
        ? Objects.requireNonNullElse(statedCause, "the worker's log has the cause")
        : missingClass(known).orElse(known.getClass().getSimpleName());
  }

  /**
   * If Kafka's client has failed because a class is missing, returns a text that names the class
   * and the remedy. The result is empty for any other error.
   */
  public static Optional<String> missingClass(Exception error) {
    return Causes.of(error, ClassNotFoundException.class)
        .findFirst()
        .map(missing ->
            "class [%s] is missing; add its library, or correct the setting that needs it, such as compression.type"
                .formatted(missing.getMessage()));
  }
}
