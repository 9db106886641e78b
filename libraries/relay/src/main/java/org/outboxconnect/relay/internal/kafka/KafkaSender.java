package org.outboxconnect.relay.internal.kafka;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Causes;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.Nearest;
import org.outboxconnect.contract.internal.Topics;
import org.outboxconnect.records.internal.guard.ExistingTopics;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.relay.internal.engine.Message;
import org.outboxconnect.relay.internal.engine.Outcomes.Receipt;
import org.outboxconnect.relay.internal.engine.Refusal;
import org.outboxconnect.relay.internal.engine.Sender;
import org.outboxconnect.relay.store.Event;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Queues an embedded relay's messages, and sends them as fast as Kafka acknowledges them. It
 * creates missing topics, and replaces broken producers.
 */
public final class KafkaSender implements Sender, ExistingTopics.Source, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(KafkaSender.class);
  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);

  /**
   * The number of batches that the producer may split between two periodic checks. Kafka clients up
   * to 4.1 split and retry a batch without end if the batch exceeds the topic's size limit. If the
   * splits exceed this number, this sender assumes that the producer is in that loop, and reduces
   * the batch size.
   */
  private static final int MAX_SPLITS_PER_CHECK = 20;

  private final ProducerSettings settings;
  private final Function<String, NewTopic> newTopic;
  private final Consumer<String> errors;
  private final RelayListener listener;

  private final Set<String> existingTopics = ConcurrentHashMap.newKeySet();
  private final FailingTopics failing = new FailingTopics();
  private final Deque<Message> queue = new ArrayDeque<>();
  private final Cluster cluster;
  private boolean hasConnected;
  private @Nullable OrderedProducer producer;
  private int batchBytes = 128 * 1024;
  private double splits;
  private long nextCheckNanos = System.nanoTime();
  private volatile boolean hasRefused;
  private volatile @Nullable String clientProblem = "Kafka has not answered yet";

  /**
   * Creates the sender and validates the producer settings, without waiting for the brokers.
   *
   * @param errors a callback that counts publish errors. It receives the description of each error
   * @throws IllegalArgumentException if the settings are invalid
   */
  public KafkaSender(
      ProducerSettings settings,
      Function<String, NewTopic> newTopic,
      Consumer<String> errors,
      RelayListener listener) {
    this.settings = settings;
    this.newTopic = newTopic;
    this.errors = errors;
    this.listener = listener;
    this.cluster = new Cluster(settings);
    try {
      settings.newProducer(batchBytes).close(Duration.ZERO);
    } catch (KafkaException e) {
      // Report the failure as an invalid setting, unless a host name could not be resolved. A
      // broker's DNS name can vanish while the broker is down, so that setting may be correct.
      if (!describe(e).contains("No resolvable")) {
        throw new IllegalArgumentException(describe(e));
      }
    }
  }

  /**
   * Connects if necessary, for up to 10 seconds, and returns whether Kafka has accepted the login.
   */
  public boolean connect() throws InterruptedException {
    if (!hasConnected) {
      try {
        cluster.connect();
        hasConnected = true;
        clientProblem = null;
      } catch (ExecutionException | KafkaException e) {

        note(e);
      }
    }
    return hasConnected;
  }

  /**
   * Whether the application's producer settings, such as its credentials, have changed since the
   * last call.
   */
  public boolean hasNewSettings() {
    return settings.refresh();
  }

  /** Disconnects all clients that have the old settings. */
  public void useNewSettings() {
    disconnect();
    cluster.replaceAdmin();
  }

  /**
   * Warns about each listed topic that is missing, or that the relay may not write to. The list
   * comes from the application's settings. A record that the application sends goes through the
   * outbox only if its topic is listed.
   *
   * <p>Only this warning reveals a misspelled name in the list. Suppose that the list contains
   * {@code ordres} instead of {@code orders}. The application's sends to {@code orders} then bypass
   * the outbox, but their records still arrive in Kafka.
   */
  public void warnAboutMissing(ExplicitTopics listed) throws InterruptedException {
    Set<String> literals = new HashSet<>(listed.entries());
    literals.removeIf(entry -> !Topics.isLegal(entry));
    if (literals.isEmpty()) {
      return;
    }
    for (var topic : cluster.admin().facts(literals).entrySet()) {
      TopicFacts.Access access = topic.getValue().access();
      if (access == TopicFacts.Access.DENIED || access == TopicFacts.Access.MISSING) {
        List<String> others = names().stream().filter(name -> !listed.matches(name)).toList();
        LOG.warn(
            "The listed topic [{}] does not exist{}. If the name is wrong, sends to the right one bypass the outbox. [Hint: {}check outbox.kafka.topics or explicit.topics; the relay creates a new topic with its first record]",
            topic.getKey(),
            access == TopicFacts.Access.DENIED ? ", or the relay may not write to it" : "",
            Nearest.to(topic.getKey(), others, 2).map("did you mean [%s]? "::formatted).orElse(""));
      }
    }
  }

  /** Whether Kafka has stopped answering this instance. It does not block. */
  public boolean isUnreachable() {
    return cluster.isUnreachable();
  }

  /**
   * Closes the producer, and abandons the messages in flight. This sender then counts as
   * disconnected until {@link #connect} succeeds again.
   */
  public void disconnect() {
    hasConnected = false;
    closeProducer();
    failing.clear();
    existingTopics.clear();
  }

  /**
   * Returns the Kafka cluster's ID, or null while this sender is disconnected.
   *
   * <p>The relay announces the result to the other relays of the outbox. A relay that is stopping
   * takes an announced ID as a sign that another relay can publish its remaining events, and leaves
   * those events to that relay. A disconnected relay could not publish them, so this method returns
   * null even if the ID is known.
   */
  @Override
  public @Nullable String cluster() {
    return hasConnected ? cluster.id() : null;
  }

  private void createProducer() {
    try {
      producer = new OrderedProducer(settings.newProducer(batchBytes), this::onOutcome);
      clientProblem = null;
      splits = 0;
    } catch (KafkaException e) {
      note(e);
    }
  }

  private void note(Exception failure) {
    String problem = describe(failure);
    if (!problem.equals(clientProblem)) {
      LOG.warn("{}", problem);
      errors.accept(problem);
    }
    clientProblem = problem;
  }

  private static String describe(Exception failure) {
    Optional<String> missing = Refusal.missingClass(failure);
    if (missing.isPresent()) {
      return "Cannot connect to Kafka: " + missing.get();
    }
    Throwable cause = Causes.root(failure);
    String reason = cause instanceof TimeoutException ? "no broker answers" : cause.toString();
    // The JAAS parser quotes the token that it rejects, which may be the password.
    return "Cannot connect to Kafka: %s. [Hint: check bootstrap.servers, and the TLS and SASL settings]"
        .formatted(reason.contains("JAAS") ? "sasl.jaas.config is missing or invalid" : reason);
  }

  @Override
  public boolean awaitReady(long maxMillis) throws InterruptedException {
    boolean isCheckDue = System.nanoTime() - nextCheckNanos >= 0;
    nextCheckNanos = isCheckDue ? System.nanoTime() + CHECK_NANOS : nextCheckNanos;
    if (producer != null && isCheckDue) {
      check(producer);
    }
    OrderedProducer current = producer;
    if (current != null && current.isBroken()) {
      // A producer can break, for example after a failed send. A broken producer cancels all its
      // messages, and the relay then reads their events from the outbox again. The cancellations
      // are reported one at a time. Suppose that event A and a later event B were in flight, and
      // that only A has been cancelled so far. To keep the events in order, the relay must not read
      // A again until B has been cancelled too. So call closeProducer here, which waits until every
      // message has been cancelled.
      closeProducer();
      if (current.owesOutcomes()) {
        throw abandonSession();
      }
    }
    if (producer == null && isCheckDue) {
      createProducer();
    }
    if (producer == null) {
      TimeUnit.MILLISECONDS.sleep(maxMillis);
      return false;
    }
    return producer.awaitRoom(maxMillis);
  }

  private void check(OrderedProducer current) {
    if (current.isSilent()) {
      throw abandonSession();
    } else if (shrinksBatches(current)) {
      current.close();
    } else {
      current.abandonLeaderless();
    }
  }

  /**
   * Disconnects, and returns an exception that makes the relay close its database session and start
   * again. This is needed when the producer has stopped reporting whether its sends succeeded. If
   * the session continued, the events of those sends would stay in flight, and later events would
   * arrive before them.
   */
  private IllegalStateException abandonSession() {
    disconnect();
    return new IllegalStateException("Kafka's producer has stopped reporting outcomes");
  }

  /** Closes the producer, and abandons what is in flight. */
  public void closeProducer() {
    if (producer != null) {
      producer.close();
      producer = null;
    }
  }

  private boolean shrinksBatches(OrderedProducer current) {
    double before = splits;
    splits = current.splits();
    if (splits - before <= MAX_SPLITS_PER_CHECK) {
      return false;
    }
    batchBytes /= 8;
    LOG.warn(
        "A topic refuses the size of the producer's batches, so the relay reduces them to {} bytes. [Hint: raise the topic's max.message.bytes]",
        batchBytes);
    return true;
  }

  @Override
  public boolean hasQueued() {
    return !queue.isEmpty();
  }

  @Override
  public void add(List<Message> messages) throws InterruptedException {
    queue.addAll(messages);
    release();
  }

  @Override
  public List<Event> withdraw(Predicate<Event> unwanted) {
    List<Event> events =
        queue.stream().map(message -> message.receipt().event()).filter(unwanted).toList();
    queue.removeIf(message -> unwanted.test(message.receipt().event()));
    return events;
  }

  /**
   * Sends the queued messages that fit the {@link SendWindow}, which limits the bytes in flight.
   * Call this method after a poll of the outbox, but only if {@link #awaitReady} has returned true
   * during that poll.
   */
  public void release() throws InterruptedException {
    OrderedProducer current = requireNonNull(producer);
    Map<String, Integer> partitions = new HashMap<>();
    hasRefused = false;
    int sent = 0;
    // onOutcome sets hasRefused when a message fails because its topic or partition is unavailable.
    // Stop sending as soon as that happens, because each further send could block until its own
    // timeout.
    while (!queue.isEmpty() && !hasRefused && current.hasRoom()) {
      Message message = queue.remove();
      try {
        if (!partitions.containsKey(message.topic())) {
          createIfMissing(message.topic());
          partitions.put(message.topic(), current.partitionsOf(message.topic()));
        }
        current.send(
            message,
            requireNonNull(partitions.get(message.topic())),
            failing.contains(message.receipt()));
        sent++;
      } catch (ExecutionException | KafkaException | IllegalStateException e) {
        current.fail(
            message,
            e instanceof ExecutionException && e.getCause() instanceof Exception cause ? cause : e);
        // Stop sending. The polling loop acts on this failure first, and withdraws the topic's
        // other messages from the queue.
        break;
      }
    }
    if (sent > 0) {
      listener.onSent(sent);
    }
  }

  /**
   * Creates the topic if it is missing. If this were left to the first send, the broker would
   * create the topic with its own defaults instead of the relay's settings.
   */
  private void createIfMissing(String topic) throws ExecutionException, InterruptedException {
    if (!existingTopics.contains(topic)) {
      try {
        cluster.admin().createIfMissing(newTopic.apply(topic));
      } catch (KafkaException e) {
        // Wrap the exception, because OrderedProducer treats a plain KafkaException as a cancelled
        // send instead of a failure.
        throw new IllegalStateException(e);
      }
      existingTopics.add(topic);
    }
  }

  private void onOutcome(Receipt receipt, @Nullable Refusal refusal) {
    failing.note(receipt, refusal);
    if (refusal == null) {
      cluster.answered();
    } else if (refusal.isOutage()) {
      // The topic may have been deleted, so make the next send check again that it exists.
      existingTopics.remove(receipt.topic());
      hasRefused = true;
    }
  }

  @Override
  public void reportError(String cause) {
    errors.accept(cause);
  }

  @Override
  public Set<String> names() {
    return cluster.admin().names();
  }

  @Override
  public boolean lacksPartition(String topic, int partition) {
    return cluster.admin().lacksPartition(topic, partition);
  }

  /** Describes why Kafka does not accept events; null if no problem is known. Thread-safe. */
  public @Nullable String problem() {
    return failing.describe().orElse(clientProblem);
  }

  @Override
  public void close() {
    closeProducer();
    cluster.close();
  }
}
