package org.outboxconnect.spring.internal.inbox;

import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.outboxconnect.client.consumer.ConsumerState;
import org.outboxconnect.client.consumer.InboxConsumer;

/** Runs an {@link InboxConsumer} on a thread of its own. An instance can be started only once. */
final class ConsumerThread {

  private static final Log LOG = LogFactory.getLog(ConsumerThread.class);

  private final Subscription subscription;
  private final InboxConsumer consumer;
  private final Thread thread;
  private boolean creatingTopic;
  private boolean stopping;

  ConsumerThread(Subscription subscription, InboxConsumer consumer, boolean createTopic) {
    this.subscription = subscription;
    this.consumer = consumer;
    this.creatingTopic = createTopic;
    thread = new Thread(() -> run(createTopic), "inbox-poll-" + subscription.name());
    // Use a non-daemon thread, so that the JVM keeps running even if the application has no web
    // server.
    thread.setDaemon(false);
  }

  void start() {
    thread.start();
  }

  ConsumerState state() {
    return consumer.state();
  }

  boolean isAlive() {
    return thread.isAlive();
  }

  private void run(boolean createTopic) {
    try {
      if (createTopic) {
        DeadLetterTopics.create(subscription);
      }
      if (beginConsuming()) {
        consumer.run();
      }
    } catch (InterruptedException stopped) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException | Error e) {
      LOG.error(
          "Inbox consumer [%s] stopped; its events remain in Kafka. [Hint: fix the cause and restart the application]"
              .formatted(subscription.name()),
          e);
    }
  }

  private synchronized boolean beginConsuming() {
    creatingTopic = false;
    return !stopping;
  }

  /** Lets the transaction in flight finish, commits its offset and leaves the group. */
  void stop() {
    synchronized (this) {
      stopping = true;
      if (creatingTopic) {
        thread.interrupt();
      }
    }
    consumer.close();
  }
}
