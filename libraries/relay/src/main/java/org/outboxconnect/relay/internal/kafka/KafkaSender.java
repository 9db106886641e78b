package org.outboxconnect.relay.internal.kafka;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Causes;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.relay.internal.engine.Message;
import org.outboxconnect.relay.internal.engine.Refusal;
import org.outboxconnect.relay.internal.engine.Sender;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Sends an embedded relay's messages. It creates missing topics, and replaces broken producers. */
public final class KafkaSender implements Sender, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(KafkaSender.class);
  private static final long CHECK_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long CLUSTER_NANOS = TimeUnit.SECONDS.toNanos(30);

  /** Clients up to 4.1 split and retry a batch without end if it exceeds the topic's limit. */
  private static final int MAX_SPLITS_PER_CHECK = 20;

  private final ProducerSettings settings;
  private final Function<String, NewTopic> newTopic;
  private final Consumer<String> errors;
  private final RelayListener listener;

  private final Set<String> existingTopics = ConcurrentHashMap.newKeySet();
  private final Map<String, String> outages = new ConcurrentHashMap<>();
  private TopicAdmin admin;
  private boolean hasConnected;
  private volatile @Nullable String cluster;
  private long nextClusterNanos = System.nanoTime() + CLUSTER_NANOS;
  private @Nullable OrderedProducer producer;
  private int batchBytes = 128 * 1024;
  private double splits;
  private long nextCheckNanos = System.nanoTime();
  private volatile boolean hasTimedOut;
  private volatile @Nullable String clientProblem = "Kafka has not answered yet";

  /**
   * Checks the settings, and does not wait for the brokers.
   *
   * @param errors counts a publish error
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
    this.admin = settings.newAdmin();
    try {
      settings.newProducer(batchBytes).close(Duration.ZERO);
    } catch (KafkaException e) {
      if (!describe(e).contains("No resolvable")) { // a broker's name can vanish while it is down
        throw new IllegalArgumentException(describe(e));
      }
    }
  }

  /** Returns whether Kafka has ever accepted this login. It tries for up to 10 seconds. */
  public boolean connect() throws InterruptedException {
    if (!hasConnected) {
      try {
        cluster = admin.cluster().get();
        hasConnected = true;
        clientProblem = null;
      } catch (ExecutionException | KafkaException e) {
        admin.close(); // it would go on trying, and log each attempt
        admin = settings.newAdmin();
        note(e);
      }
    }
    return hasConnected;
  }

  /** Refreshed in the background, because the brokers' address can move to another cluster. */
  @Override
  public @Nullable String cluster() {
    if (hasConnected && System.nanoTime() - nextClusterNanos >= 0) {
      nextClusterNanos = System.nanoTime() + CLUSTER_NANOS;
      var unused = admin.cluster().thenApply(id -> cluster = id);
    }
    return cluster;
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
    if (producer != null && (producer.isBroken() || (isCheckDue && shrinksBatches(producer)))) {
      producer.close(); // no event may be read again while a later one awaits its cancellation
      producer = null;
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
  public void add(List<Message> messages) throws InterruptedException {
    OrderedProducer current = requireNonNull(producer);
    Set<String> unavailable = new HashSet<>();
    hasTimedOut = false;
    int sent = 0;
    for (Message message : messages) {
      // After a timeout, each further message could block as long.
      if (hasTimedOut || unavailable.contains(message.topic())) {
        message.receipt().settle(Refusal.CANCELLED);
        continue;
      }
      Exception missing = createIfMissing(message.topic());
      if (missing == null) {
        current.send(message);
        sent++;
      } else {
        unavailable.add(message.topic());
        current.fail(message, missing);
      }
    }
    listener.onSent(sent);
  }

  /**
   * Returns why the topic may not exist. A send would let the broker create it with its defaults.
   */
  private @Nullable Exception createIfMissing(String topic) throws InterruptedException {
    try {
      if (!existingTopics.contains(topic)) {
        admin.createIfMissing(newTopic.apply(topic));
        existingTopics.add(topic);
      }
      return null;
    } catch (ExecutionException e) {
      return e.getCause() instanceof Exception cause ? cause : e;
    } catch (KafkaException e) {
      return new ExecutionException(e);
    }
  }

  private void onOutcome(String topic, @Nullable Exception error) {
    if (error == null) {
      outages.remove(topic);
    } else if (Refusal.of(error).isOutage()) {
      existingTopics.remove(topic); // it may have been deleted
      outages.put(topic, error.getClass().getSimpleName());
      if (error instanceof TimeoutException) {
        hasTimedOut = true;
      }
    }
  }

  @Override
  public void reportError(String cause) {
    errors.accept(cause);
  }

  /** The names of Kafka's topics. It can block. */
  public Set<String> topicNames() {
    return admin.names();
  }

  /** Why Kafka does not take events; null if nothing is known. Thread-safe. */
  public @Nullable String problem() {
    return outages.isEmpty()
        ? clientProblem
        : "Cannot send to the topics %s. [Hint: check the brokers, and the producer's credentials and ACLs]"
            .formatted(new TreeMap<>(outages));
  }

  @Override
  public void close() {
    if (producer != null) {
      producer.close();
    }
    admin.close();
  }
}
