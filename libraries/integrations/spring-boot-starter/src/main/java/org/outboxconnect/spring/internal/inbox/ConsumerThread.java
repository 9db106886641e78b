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

  ConsumerThread(Subscription subscription, InboxConsumer consumer) {
    this.subscription = subscription;
    this.consumer = consumer;
    thread = new Thread(this::run, "inbox-poll-" + subscription.name());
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

  private void run() {
    try {
      consumer.run();
    } catch (RuntimeException | Error e) {
      LOG.error(
          "Inbox consumer [%s] stopped; its events remain in Kafka. [Hint: fix the cause and restart the application]"
              .formatted(subscription.name()),
          e);
    }
  }

  /** Lets the transaction in flight finish, commits its offset and leaves the group. */
  void stop() {
    consumer.close();
  }
}
