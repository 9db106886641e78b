package org.outboxconnect.connect.internal.delivery.worker;

import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.kafka.Replicas;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates a record's topic just before Connect would. The topic gets the connector's {@code
 * topic.creation} settings, completed by {@link Replicas}. Connect would complete them with the
 * brokers' defaults, which are often a single replica.
 *
 * <p>Connect creates a topic after the SMTs and converters, without calling the task in between.
 * They run on the task's thread, so they reach this class through a thread-local variable. {@code
 * OutboxConverter} knows the final topic. If the connector has another converter, the task predicts
 * the topic of each event that has proved to be valid.
 */
public final class TopicCreator {

  private static final Logger LOG = LoggerFactory.getLogger(TopicCreator.class);
  private static final ThreadLocal<@Nullable TopicCreator> OF_TASK = new ThreadLocal<>();

  private final ProducerLink link;
  private final TopicGroups groups;
  private final @Nullable Function<SourceRecord, String> prediction;
  private final Set<String> handled = new HashSet<>();

  private TopicCreator(
      ProducerLink link, TopicGroups groups, @Nullable Function<SourceRecord, String> prediction) {
    this.link = link;
    this.groups = groups;
    this.prediction = prediction;
  }

  /**
   * Enables the creation of topics on the calling thread, which must be the task's thread.
   *
   * @param prediction returns a record's final topic before the SMTs have run; null if no topic is
   *     to be created from a prediction
   */
  public static void start(
      ProducerLink link,
      Map<String, String> settings,
      @Nullable Function<SourceRecord, String> prediction) {
    OF_TASK.set(new TopicCreator(link, new TopicGroups(settings), prediction));
  }

  /** Undoes {@link #start}, because Connect reuses the thread for other tasks. */
  public static void stop() {
    OF_TASK.remove();
  }

  /** Creates a record's final topic, if it is missing. */
  public static void create(String topic) {
    TopicCreator creator = OF_TASK.get();
    if (creator != null) {
      creator.createOnce(topic);
    }
  }

  /** Creates the topic that is predicted for a valid record, if it is missing. */
  public static void createPredicted(SourceRecord record) {
    TopicCreator creator = OF_TASK.get();
    if (creator != null && creator.prediction != null) {
      creator.createOnce(creator.prediction.apply(record));
    }
  }

  private void createOnce(String topic) {
    if (handled.contains(topic)) {
      return;
    }
    Optional<NewTopic> wanted = groups.describe(topic);
    try {
      // Wait during an outage. If Kafka returned during Connect's own attempt, the topic would get
      // the brokers' defaults.
      while (wanted.isPresent() && !tryToCreate(wanted.get())) {
        TimeUnit.SECONDS.sleep(1);
      }
      handled.add(topic);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Returns false if the attempt has to be repeated. A refusal is only logged, because an exception
   * would count as a fault of the event. Connect then makes its own attempt, with its own login.
   */
  private boolean tryToCreate(NewTopic topic) throws InterruptedException {
    try {
      link.topics().createIfMissing(topic);
    } catch (ExecutionException | KafkaException e) {
      Throwable cause = e instanceof ExecutionException ? e.getCause() : e;
      if (link.isClosed()) {
        return true;
      } else if (cause instanceof RetriableException) {
        return false;
      }
      LOG.warn(
          "Cannot create topic [{}], so Connect or the broker may create it with too few replicas: {}. [Hint: grant the producer CREATE on the topic, or create it yourself]",
          topic.name(),
          String.valueOf(cause));
    }
    return true;
  }
}
