package org.outboxconnect.connect.internal.delivery.worker;

import java.util.Map;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.internal.engine.Refusal;
import org.outboxconnect.relay.internal.kafka.TopicAdmin;

/**
 * Lets a task observe its Kafka producer. {@code OutboxInterceptor} runs inside the producer, and
 * records the producer's settings, sends and errors in this object. The task reads them from here.
 *
 * <p>The task and the interceptor first have to find each other. Connect gives a task no access to
 * its producer. The client ID does not identify the task's producer either, because the worker may
 * give all producers the same client ID. But Connect creates the task and then its producer on the
 * same thread. The task therefore leaves a {@link Claim} in a thread-local variable. The
 * interceptor finds the claim, and stores the producer's link in it; see
 * docs/development/rationale.md#what-does-the-task-infer-about-connect.
 */
public final class ProducerLink implements AutoCloseable {

  private static final ThreadLocal<@Nullable Claim> OPEN_CLAIM = new ThreadLocal<>();
  private static final ThreadLocal<@Nullable Exception> LAST_ERROR = new ThreadLocal<>();

  /**
   * Connects a task to the next producer that is created on the thread that ran the task's
   * constructor.
   */
  static final class Claim {
    private volatile @Nullable ProducerLink link;

    private Claim() {}

    /**
     * Returns the producer's link. The result is null until Connect has created the producer, which
     * it does before it starts the task. The result stays null if the producer has no {@code
     * OutboxInterceptor}.
     */
    @Nullable ProducerLink link() {
      return link;
    }
  }

  private record Unexplained(Thread thread, Refusal refusal) {}

  /** An error that concerns one topic or one of its records. */
  public record Refused(String topic, Refusal refusal) {}

  private final String clientId;
  private final TopicAdmin topics;
  private final boolean compresses;
  private final boolean isTransactional;
  private final ProducerLimits limits;
  private volatile boolean hasSent;
  private volatile boolean isClosed;
  private volatile @Nullable String lastTopic;
  private volatile @Nullable Refused refused;
  private volatile @Nullable Unexplained unexplained;
  private volatile @Nullable Exception unreported;

  private ProducerLink(Map<String, ?> producerSettings) {
    clientId = String.valueOf(producerSettings.get("client.id"));
    compresses =
        !String.valueOf(producerSettings.get("compression.type")).strip().matches("none|null");
    isTransactional = producerSettings.get("transactional.id") != null;
    limits = ProducerLimits.of(producerSettings);
    topics = new TopicAdmin(producerSettings, clientId);
  }

  static Claim claimNext() {
    Claim claim = new Claim();
    OPEN_CLAIM.set(claim);
    return claim;
  }

  /** Creates the link of a new producer, and gives it to the task that has claimed it. */
  public static ProducerLink register(Map<String, ?> producerSettings) {
    ProducerLink link = new ProducerLink(producerSettings);
    Claim claim = OPEN_CLAIM.get();
    OPEN_CLAIM.remove();
    if (claim != null) {
      claim.link = link;
    }
    return link;
  }

  /**
   * Records the topic of a record. The interceptor calls this after all SMTs, and before the
   * producer waits for the topic's metadata.
   */
  public void sending(String topic) {
    lastTopic = topic;
    hasSent = true;
  }

  void recordBegins() {
    hasSent = false;
  }

  /**
   * Whether the current record has reached the producer. The current record is the one that Connect
   * has most recently begun to process.
   */
  boolean hasSentRecord() {
    return hasSent;
  }

  /** The topic of the last record that has reached the producer. */
  public @Nullable String lastTopic() {
    return lastTopic;
  }

  /**
   * Records the error of a send. The interceptor calls this on the thread that runs the send's
   * callback.
   */
  public void failed(Exception error, @Nullable String topic) {
    Unexplained waiting = unexplained;
    if (waiting != null && waiting.thread.equals(Thread.currentThread())) {
      unexplained = null;
      waiting.refusal.explain(error);
      return;
    }
    if (topic != null
        && refused == null
        && (error instanceof TopicAuthorizationException || !Refusal.of(error).isOutage())) {
      refused = new Refused(topic, Refusal.of(error));
    }
    LAST_ERROR.set(error);
    unreported = error;
  }

  /**
   * Returns the reason why a record was not published. The task calls this method when Connect
   * reports the record to {@code commitRecord} as not sent.
   *
   * <p>Connect calls {@code commitRecord} from the send's callback, but does not pass the error.
   * The error arrives separately, when the producer's interceptor calls {@link #failed}. The order
   * of the two calls depends on the thread:
   *
   * <ul>
   *   <li>On the producer's own thread, the record has failed after {@code send} had accepted it.
   *       The producer calls the interceptor before the callback, so the error is already known.
   *   <li>On the task's thread, the record has failed during the call of {@code send}. The producer
   *       calls the interceptor after the callback, so the error is not known yet. This method
   *       returns an <i>unexplained</i> {@link Refusal}, to which {@link #failed} adds the error
   *       later.
   * </ul>
   */
  Refusal takeRefusal(boolean isTaskThread) {
    if (!isTaskThread) {
      unreported = null;
      refused = null;
      return Refusal.of(LAST_ERROR.get());
    }
    // If an SMT has dropped the record, no error follows, and this refusal stays unexplained.
    Refusal refusal = new Refusal(false);
    unexplained = new Unexplained(Thread.currentThread(), refusal);
    return refusal;
  }

  /**
   * Stops waiting for the error of an unexplained refusal (see {@link #takeRefusal}). If the
   * refusal is still unexplained when a new batch begins, its record was dropped without an error.
   * Without this call, {@link #failed} would add an unrelated error from the new batch to that
   * refusal.
   */
  void batchBegins() {
    unexplained = null;
  }

  /**
   * Returns the send error for which Connect fails the task, as a refusal. After a send error,
   * Connect either reports the record to {@code commitRecord} or fails the task. So the fatal error
   * is the one whose record Connect has not reported. This class calls it the <i>unreported</i>
   * error.
   */
  public Refusal fatal() {
    return Refusal.of(unreported);
  }

  /**
   * Whether the unreported error (see {@link #fatal}) is an outage, that is, a problem that would
   * affect any record of the topic. Only an error from Kafka counts. The errors that a producer
   * reports because Connect has closed it do not count.
   */
  public boolean hasFailedInOutage() {
    Exception error = unreported;
    return error != null
        && (error instanceof ApiException || error.getCause() instanceof ApiException)
        && Refusal.of(error).isOutage();
  }

  /**
   * Returns the refusal that has caused the task to fail, if that refusal concerns one topic or one
   * of its records. After one record is refused, the other records of its batch fail with errors of
   * their own. This class therefore keeps the first refusal separately from the latest error.
   */
  public @Nullable Refused refused() {
    return refused;
  }

  /**
   * Returns the unreported error (see {@link #fatal}) if it comes from code that runs inside the
   * producer, such as a partitioner. The result is null if the error comes from Kafka, or from
   * closing the producer.
   */
  public @Nullable Exception ownFailure() {
    Exception error = unreported;
    return error instanceof KafkaException || error instanceof InterruptedException ? null : error;
  }

  boolean isClosed() {
    return isClosed;
  }

  /** Whether there is an unreported error (see {@link #fatal}). */
  public boolean hasFailed() {
    return unreported != null;
  }

  String clientId() {
    return clientId;
  }

  boolean isTransactional() {
    return isTransactional;
  }

  ProducerLimits limits() {
    return limits;
  }

  /** Whether the producer compresses its batches. */
  public boolean compresses() {
    return compresses;
  }

  /** Returns the admin client that describes and creates topics with the producer's credentials. */
  public TopicAdmin topics() {
    return topics;
  }

  @Override
  public void close() {
    isClosed = true;
    topics.close();
  }
}
