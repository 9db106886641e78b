package org.outboxconnect.bench.inbox;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.bench.pairing.VoidRunException;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.client.consumer.InboxListener;
import org.outboxconnect.client.consumer.InboxMessage;

/** {@link InboxConsumer} with its defaults. */
final class WithInbox {

  private final InboxServers servers;

  WithInbox(InboxServers servers) {
    this.servers = servers;
  }

  /** Applies the whole backlog; nobody of this name has before. */
  void run(String name, Drain drain, Shipments.Handler handler)
      throws VoidRunException, InterruptedException {
    consume(
        builder(name, drain)
            .topics(InboxServers.TOPIC)
            .batchHandler((connection, messages) -> handle(connection, messages, handler)),
        drain);
  }

  /**
   * Applies five partitions, while the sixth fails on every record or is empty. Returns the
   * failures.
   */
  int runFivePartitions(String name, Drain drain, boolean hasPoison)
      throws VoidRunException, InterruptedException {
    AtomicInteger failures = new AtomicInteger();
    consume(
        builder(name, drain)
            .topics(hasPoison ? InboxServers.MIXED : InboxServers.HEALTHY)
            .batchHandler(
                (connection, messages) -> {
                  handle(connection, messages, Shipments::insertTogether);
                  if (messages.stream().anyMatch(each -> each.partition() == InboxServers.SIXTH)) {
                    failures.incrementAndGet();
                    throw new IllegalStateException("poison");
                  }
                }),
        drain);
    return failures.get();
  }

  private InboxConsumer.Builder builder(String name, Drain drain) {
    return InboxConsumer.builder()
        .kafka(servers.kafka(name))
        .deadLetterTopic(InboxServers.DEAD_LETTERS)
        .dataSource(servers.pool())
        .listener(telling(drain));
  }

  private static void consume(InboxConsumer.Builder builder, Drain drain)
      throws VoidRunException, InterruptedException {
    InboxConsumer consumer = builder.build();
    Thread thread = new Thread(consumer::run, "with-inbox");
    thread.start();
    try (consumer) {
      drain.await();
    }
    thread.join();
  }

  private static void handle(
      Connection connection, List<InboxMessage> messages, Shipments.Handler handler)
      throws Exception {
    handler.handle(
        connection,
        messages.stream()
            .map(m -> new Shipments.Message(m.id(), text(m.key()), text(m.value())))
            .toList());
  }

  private static String text(@Nullable String text) {
    if (text == null) {
      throw new IllegalArgumentException("a record without key or value");
    }
    return text;
  }

  private static InboxListener telling(Drain drain) {
    return new InboxListener() {
      @Override
      public void partitionsAssigned(int partitions) {
        drain.begin();
      }

      @Override
      public void applied(int firstTime, int duplicates, Duration took) {
        drain.committed(firstTime);
      }
    };
  }
}
