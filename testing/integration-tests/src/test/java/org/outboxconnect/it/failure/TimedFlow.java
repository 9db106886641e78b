package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.it.comparison.Arrivals;
import org.outboxconnect.it.failure.SteadyWriter.Commit;
import org.outboxconnect.stack.process.Wait;

/** Writes 500 events a second, and times each from its commit to a consumer. For one thread. */
public final class TimedFlow implements AutoCloseable {

  private static final int PER_SECOND = 500;
  private static final int PARTITIONS = 6;

  private final Arrivals arrivals;
  private final SteadyWriter writer;
  private int arrived;

  /** Creates the topic, and starts the consumer and the writer. */
  public TimedFlow(CdcPipeline pipeline, SteadyWriter.Outbox outbox, String type, String topic)
      throws SQLException {
    pipeline.stack().broker().createTopic(topic, PARTITIONS);
    writer = SteadyWriter.start(pipeline.service(), outbox, type, PER_SECOND);
    arrivals = new Arrivals(pipeline.stack().broker().bootstrapServers(), topic, type);
    arrivals.start();
  }

  /**
   * Waits until a further second's events are committed, and all events so far have arrived.
   *
   * @return the longest wait of the events that no earlier call has covered
   */
  public Duration awaitArrival(Duration patience) {
    int goal = writer.commitsAfter(arrived).size() + PER_SECOND;
    Wait.require("more commits", GENEROUS, () -> writer.commitsAfter(arrived).size() >= goal);
    return awaitCommitted(patience);
  }

  /** Stops the writer, and requires that every event has arrived, in its aggregate's order. */
  public void requireAllInOrder() throws Exception {
    assertThat(writer.rate()).as("events a second").isGreaterThan(0.9 * PER_SECOND);
    writer.stop();
    awaitCommitted(GENEROUS);
    List<Written> written = writer.commitsAfter(0).stream().map(Commit::event).toList();
    assertThat(new Checker(new Ledger.Entries(written, Set.of())).delivery(arrivals.firsts()))
        .isEmpty();
  }

  private Duration awaitCommitted(Duration patience) {
    List<Commit> commits = writer.commitsAfter(arrived);
    Wait.require(
        "%d events to arrive".formatted(commits.size()),
        patience,
        () -> commits.stream().allMatch(commit -> arrival(commit).isPresent()));
    arrived += commits.size();
    return commits.stream()
        .map(commit -> Duration.between(commit.at(), arrival(commit).orElseThrow()))
        .max(Duration::compareTo)
        .orElse(Duration.ZERO);
  }

  private Optional<Instant> arrival(Commit commit) {
    return arrivals.timeOf(commit.event().id());
  }

  @Override
  public void close() {
    writer.close();
    arrivals.close();
  }
}
