package org.outboxconnect.bench.polling;

import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.outboxconnect.bench.relay.DrainClock;
import org.outboxconnect.bench.relay.EventWriters;
import org.outboxconnect.bench.relay.PollingSide;
import org.outboxconnect.bench.relay.TopicReader;
import org.outboxconnect.stack.EmbeddedStack;

/**
 * A drain by the hand-written batch loop, timed at the consumer like that of a relay. With a small
 * backlog, the loop's own clock would add its first read and its last update.
 */
public record BatchLoopRun(EmbeddedStack stack, PollingSide side, String topic, int partitions) {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** Events per second of a drained backlog. */
  public double drainThroughput(int backlog) throws Exception {
    side.reset(stack.postgres());
    stack.broker().createTopic(topic, partitions);
    String brokers = stack.broker().bootstrapServers();
    ExecutorService thread = Executors.newSingleThreadExecutor();
    try (Connection connection = side.connect(stack.postgres());
        TopicReader reader = new TopicReader(brokers, topic, partitions)) {
      EventWriters writers = new EventWriters(side, topic, List.of(connection));
      // As with a relay, a first event shows that the consumer is connected.
      writers.backlog(0, 1);
      PlainLoop.IN_BATCHES.eventsPerSecond(connection, brokers, topic);
      reader.readUntil(1, TIMEOUT, sequence -> {});
      writers.backlog(1, backlog);
      Future<?> loop =
          thread.submit(() -> PlainLoop.IN_BATCHES.eventsPerSecond(connection, brokers, topic));
      DrainClock clock = new DrainClock();
      reader.readUntil(1 + backlog, TIMEOUT, clock);
      loop.get();
      return clock.eventsPerSecond();
    } finally {
      thread.shutdownNow();
    }
  }
}
