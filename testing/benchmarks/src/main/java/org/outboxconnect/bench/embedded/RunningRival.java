package org.outboxconnect.bench.embedded;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Collections;
import org.outboxconnect.bench.relay.DrainClock;
import org.outboxconnect.bench.relay.Latency;
import org.outboxconnect.bench.relay.RelayRun;
import org.outboxconnect.bench.relay.TopicReader;
import org.outboxconnect.bench.relay.Workload;
import org.outboxconnect.stack.EmbeddedStack;

/** One run of another library, with the steps, the writers and the clocks of a run of ours. */
final class RunningRival implements Workload {

  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  private final RivalJvm jvm;
  private final TopicReader reader;
  private int written;

  /** Writes a first event and waits until it has arrived. */
  private RunningRival(RivalJvm jvm, TopicReader reader) throws Exception {
    this.jvm = jvm;
    this.reader = reader;
    jvm.ask("write 0");
    written = 1;
    reader.readUntil(written, TIMEOUT, sequence -> {});
  }

  /** The library in that process. Each run has a new database and a new topic. */
  static Contender contender(EmbeddedStack stack, RivalJvm jvm, Rival.Tuning tuning) {
    return new Contender() {
      @Override
      public <T> T measure(String name, Measurement<T> measurement) throws Exception {
        stack.postgres().createDatabase(name);
        execute(stack, "CHECKPOINT");
        stack.broker().createTopic(name, PARTITIONS);
        jvm.ask(
            "start %s %s %s %s %s"
                .formatted(
                    stack.postgres().jdbcUrl(name),
                    name,
                    tuning.threads(),
                    tuning.batch(),
                    tuning.lingerMillis()));
        try (TopicReader reader =
            new TopicReader(stack.broker().bootstrapServers(), name, PARTITIONS)) {
          return measurement.of(new RunningRival(jvm, reader));
        } finally {
          jvm.ask("stop");
          // Its autovacuum would disturb later runs.
          execute(stack, "DROP DATABASE %s WITH (FORCE)".formatted(name));
        }
      }
    };
  }

  private static void execute(EmbeddedStack stack, String sql) throws SQLException {
    try (Connection connection = stack.postgres().connect();
        Statement statement = connection.createStatement()) {
      statement.execute(sql);
    }
  }

  @Override
  public void warmUp(int events, int perSecond) throws Exception {
    steadyRate(events, perSecond);
  }

  @Override
  public Latency latency(int events, int perSecond) throws Exception {
    Latency latency = steadyRate(events, perSecond);
    latency.requireRate();
    return latency;
  }

  private Latency steadyRate(int events, int perSecond) throws Exception {
    Latency latency = new Latency(events, perSecond);
    Latency.Writer writer = sequence -> jvm.ask("write " + sequence);
    latency.measure(Collections.nCopies(RelayRun.WRITERS, writer), reader, written);
    written += events;
    return latency;
  }

  @Override
  public double drainThroughput(int backlog) throws Exception {
    jvm.ask("drain %s %s".formatted(written, backlog));
    written += backlog;
    DrainClock clock = new DrainClock();
    reader.readUntil(written, TIMEOUT, clock);
    return clock.eventsPerSecond();
  }
}
