package org.outboxconnect.client.consumer.internal.polling;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.ConsumerState;
import org.outboxconnect.client.consumer.InboxConsumerException;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.Stopped;
import org.outboxconnect.client.consumer.internal.deadletters.DeadLetterSetup;

/**
 * Runs an inbox consumer from start to shutdown: it connects to Kafka, runs the {@link PollLoop},
 * and closes the clients. Only {@link #close} and {@link #state} are thread-safe.
 */
public final class ConsumerRun {

  private static final Logger LOG =
      System.getLogger("org.outboxconnect.client.consumer.InboxConsumer");
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration RETRY_INTERVAL = Duration.ofSeconds(1);
  private static final Duration FIRST_WARNING = Duration.ofSeconds(5);
  private static final Duration WARNING_INTERVAL = Duration.ofSeconds(30);

  private final Settings settings;
  private final Stop closing = new Stop();
  private final AtomicReference<@Nullable Thread> poller = new AtomicReference<>();
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile @Nullable Worker worker;
  private volatile Supplier<ConsumerState> state = () -> ConsumerState.IDLE;
  private long warnAt;
  private boolean interrupted;

  /** Prepares the run, without connecting. */
  public ConsumerRun(Settings settings) {
    this.settings = settings;
  }

  /** Processes records on the calling thread until {@link #close} is called. */
  public void run() {
    if (!poller.compareAndSet(null, Thread.currentThread())) {
      throw new IllegalStateException(
          "Inbox consumer [%s] has already been run. [Hint: build a new one]"
              .formatted(settings.name()));
    }
    warnAt = System.nanoTime() + FIRST_WARNING.toNanos();
    try {
      while (connectAndPoll() && !closing.isRequested() && !interrupted) {
        LOG.log(
            Level.INFO,
            "Inbox consumer [{0}] joins its group again, because a topic was recreated",
            settings.name());
      }
    } catch (Stopped e) {
      LOG.log(Level.DEBUG, "Closed while waiting for the brokers");
    } catch (InboxConsumerException e) {
      throw e;
    } catch (RuntimeException e) {
      throw new InboxConsumerException(
          "Inbox consumer [%s] cannot continue: %s"
              .formatted(settings.name(), Failures.describe(e)),
          e);
    } finally {
      state = () -> ConsumerState.IDLE;
      ended.countDown();
      if (interrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /** Runs a poll loop with new clients, and returns whether it has to be run again. */
  private boolean connectAndPoll() {
    try (Worker started = new Worker(settings);
        Consumer<byte[], byte[]> consumer =
            whenResolved(() ->
                new KafkaConsumer<>(
                    settings.kafka().consumer(),
                    new ByteArrayDeserializer(),
                    new ByteArrayDeserializer()));
        TopicIdentities identities = whenResolved(() -> new TopicIdentities(settings))) {
      worker = started;
      PollLoop loop = new PollLoop(settings, consumer, identities, started, closing);
      state = loop::state;
      poll(identities, loop);
      return loop.needsNewClient();
    }
  }

  private void poll(TopicIdentities identities, PollLoop loop) {
    try {
      prepareDeadLetterTopic(identities);
      LOG.log(Level.INFO, "Inbox consumer [{0}] reads {1}", settings.name(), settings.topics());
      loop.run();
    } catch (Stopped e) {
      LOG.log(Level.DEBUG, "Closed while waiting");
    } catch (InterruptException e) {
      interrupted = true;
    } catch (RuntimeException failure) {
      try {
        loop.shutDown();
      } catch (RuntimeException e) {
        // During the shutdown, Kafka can throw the same exception object again. Skip that object,
        // because addSuppressed throws if an exception is added to itself.
        if (!e.equals(failure)) {
          failure.addSuppressed(e);
        }
      }
      throw failure;
    }
    // Clear the interrupt flag, so that it does not disturb the shutdown. The method run sets the
    // flag again afterwards.
    interrupted |= Thread.interrupted();
    loop.shutDown();
    LOG.log(Level.INFO, "Inbox consumer [{0}] has stopped", settings.name());
  }

  /**
   * Creates a Kafka client, and retries until a bootstrap server's name resolves. The host name of
   * a broker in a container may not resolve while that broker is down.
   */
  private <T> T whenResolved(Supplier<T> client) {
    while (true) {
      try {
        return client.get();
      } catch (KafkaException e) {
        if (!(e.getCause() instanceof ConfigException cause
            && String.valueOf(cause.getMessage()).startsWith("No resolvable bootstrap"))) {
          throw e;
        }
        keepWaiting();
        closing.pause(RETRY_INTERVAL);
      }
    }
  }

  /**
   * Waits for the brokers, and prepares the dead-letter topic. Without this step at startup, the
   * consumer would fail only when it sends its first dead letter.
   */
  private void prepareDeadLetterTopic(TopicIdentities identities) {
    while (true) {
      try {
        identities.awaitBrokers(this::keepWaiting);
        new DeadLetterSetup(settings, identities.admin()).run(closing);
        return;
      } catch (RetriableException e) {
        keepWaiting();
        closing.pause(RETRY_INTERVAL);
      }
    }
  }

  /** Returns what is currently delaying the consumer. */
  public ConsumerState state() {
    return state.get();
  }

  private void keepWaiting() {
    closing.check();
    if (System.nanoTime() - warnAt >= 0) {
      warnAt = System.nanoTime() + WARNING_INTERVAL.toNanos();
      LOG.log(
          Level.WARNING,
          "Inbox consumer [{0}] is waiting for a Kafka broker at {1}. [Hint: start the brokers, or"
              + " check bootstrap.servers and security.protocol]",
          settings.name(),
          settings.kafka().bootstrapServers());
    }
  }

  /**
   * Asks the consumer to stop, and waits up to a minute until it has stopped. This method does not
   * wait if it is called on one of the consumer's own threads.
   */
  public void close() {
    closing.request();
    Thread polling = poller.get();
    Worker working = worker;
    if (working != null) {
      working.stopStarting();
    }
    if (polling == null
        || polling == Thread.currentThread()
        || (working != null && working.isCurrentThread())) {
      return;
    }
    try {
      if (!ended.await(CLOSE_TIMEOUT.toSeconds(), TimeUnit.SECONDS)) {
        LOG.log(Level.WARNING, "Inbox consumer [{0}] did not stop in time", settings.name());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
