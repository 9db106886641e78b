package org.outboxconnect.records.internal.guard;

import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;

/**
 * Passes facts about Kafka's topics from a relay's task to the {@link RowRules}, which can run in
 * an SMT. Connect gives an SMT no access to Kafka or to the task, but runs the SMT on the task's
 * thread, so the facts are passed in a thread-local variable.
 */
public final class ExistingTopics {

  private static final ThreadLocal<@Nullable Source> SOURCE = new ThreadLocal<>();

  private ExistingTopics() {}

  /** Answers questions about topics by asking Kafka, so its methods can block. */
  public interface Source {
    /** The names of the topics. */
    Set<String> names();

    /** Whether Kafka has confirmed both that the topic exists and that it lacks this partition. */
    boolean lacksPartition(String topic, int partition);

    /**
     * Checks a record against its topic's settings. If those settings will certainly make Kafka
     * refuse the record, the result describes the reason. The result is null if Kafka may accept
     * the record.
     *
     * @param value the record's value, as the text that the outbox's column {@code payload} holds
     *     for a value of the given format
     */
    default @Nullable Violation refusal(
        String topic, PayloadFormat format, String value, Envelope.@Nullable Original original) {
      return null;
    }
  }

  /**
   * Sets the source for the current thread.
   *
   * @param source null if the task cannot list topics
   */
  public static void setForThread(@Nullable Source source) {
    SOURCE.set(source);
  }

  static boolean areKnown() {
    return SOURCE.get() != null;
  }

  /** The names of Kafka's topics; empty if they are not known. */
  static Set<String> names() {
    Source source = SOURCE.get();
    return source == null ? Set.of() : source.names();
  }

  static @Nullable Violation refusal(
      String topic, PayloadFormat format, String value, Envelope.@Nullable Original original) {
    Source source = SOURCE.get();
    return source == null ? null : source.refusal(topic, format, value, original);
  }

  static boolean lacksPartition(String topic, int partition) {
    Source source = SOURCE.get();
    return source != null && source.lacksPartition(topic, partition);
  }
}
