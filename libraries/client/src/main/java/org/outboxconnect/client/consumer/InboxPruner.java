package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.KafkaVersion;
import org.outboxconnect.client.consumer.internal.SafeListener;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.consumer.internal.pruning.PruneChecker;
import org.outboxconnect.client.consumer.internal.pruning.PruneTerms;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.InboxSchema;

/**
 * Deletes old inbox rows in batches, after checking with Kafka that their messages cannot be
 * redelivered.
 *
 * <p>Once a message's inbox row is deleted, the consumer would apply a redelivery of that message
 * again. The row must therefore stay for as long as Kafka can redeliver the record. Kafka deletes
 * whole segments, so a record can be read for up to {@code retention.ms} + {@code segment.ms} +
 * {@code message.timestamp.after.max.ms} + {@code log.retention.check.interval.ms} after its
 * append. The pruner's setting {@code keep} is the time for which inbox rows are kept. If {@code
 * keep} is at least that sum plus a safety margin, pruning is safe regardless of the consumer
 * group's offsets. If records can live longer, for example with compaction, the group's offsets
 * decide whether pruning is safe; see {@link PruneReason.Kind}.
 *
 * <p>The margin covers clock skew, long transactions and duplicates from the relay. After an
 * outage, a relay can send an event again, and Kafka deletes that duplicate later than the original
 * record. So make the margin longer than the longest outage of a relay.
 *
 * <p>The pruner deletes the rows that are older than a cutoff, which is the current time minus
 * {@code keep}. It computes the cutoff only once per run, when it checks with Kafka, so even a long
 * run deletes no row that the check did not cover.
 *
 * <p>The whole table is pruned, so every consumer with rows in it must be named with {@link
 * Builder#source}. Several threads and processes may prune at once.
 *
 * <p>The pruner also deletes some rows of {@code inbox_parked}, the table of dead letters. Suppose
 * that a consumer dead-letters a message, receives it again, and then applies it. The message then
 * has both a row in {@code inbox_parked} and an inbox row. If only the inbox row were deleted, a
 * redrive would apply the message a second time. The pruner therefore deletes the row in {@code
 * inbox_parked} first.
 */
public final class InboxPruner {

  private static final System.Logger LOG = System.getLogger(InboxPruner.class.getName());

  private final DataSource dataSource;
  private final InboxSchema schema;
  private final PruneChecker checker;
  private final Duration keep;
  private final Duration pause;
  private final int batchSize;
  private final SafeListener<PruneListener> listener;
  private final Stop stopped = new Stop();

  private InboxPruner(Builder builder) {
    this.pause = builder.pause;
    this.batchSize = builder.batch;
    this.listener = new SafeListener<>(builder.listener);
    this.keep = requireNonNull(builder.keep);
    this.dataSource = requireNonNull(builder.dataSource);
    this.schema = builder.schema;
    this.checker =
        new PruneChecker(
            Map.copyOf(builder.kafka),
            List.copyOf(builder.sources),
            new PruneTerms(
                keep,
                builder.margin,
                builder.offsetsSetBackAccepted,
                builder.offsetsExpireAccepted));
  }

  /** Returns a new builder for a pruner. */
  public static Builder builder() {
    KafkaVersion.require();
    return new Builder();
  }

  /**
   * Checks whether pruning is safe now, without deleting. If Kafka does not answer, pruning counts
   * as unsafe.
   *
   * @throws SQLException if the database cannot be queried
   */
  public PruneCheck check() throws SQLException {
    return check(Backend.inAutoCommit(dataSource, backend -> backend.ago(schema, keep)));
  }

  private PruneCheck check(OffsetDateTime cutoff) throws SQLException {
    return new PruneCheck(
        cutoff.toInstant(),
        checker.reasons(
            Backend.inAutoCommit(dataSource, backend -> backend.consumers(schema)),
            cutoff.toInstant()));
  }

  /**
   * Checks that pruning is safe, and then deletes the rows that are older than {@code keep}. The
   * deletion runs on the calling thread, in one transaction per batch. It blocks a consumer only if
   * that consumer receives a message again while the message's row is being deleted.
   *
   * @return a report of how many rows were deleted, or of the reasons why pruning was refused
   * @throws SQLException if the database fails; the batches that were committed stay deleted, and
   *     the next run deletes the remaining rows
   */
  public PruneReport prune() throws SQLException {
    OffsetDateTime cutoff = Backend.inAutoCommit(dataSource, backend -> backend.ago(schema, keep));
    PruneCheck check = check(cutoff);
    if (!check.allowed()) {
      check.reasons().forEach(reason -> LOG.log(Level.WARNING, reason.message()));
      return new PruneReport(check, 0, 0, false);
    }
    return deleteAll(check, cutoff);
  }

  private PruneReport deleteAll(PruneCheck check, OffsetDateTime cutoff) throws SQLException {
    long deleted = 0;
    int batches = 0;
    // Each batch continues at the time that the previous batch reached. The first batch starts at
    // OffsetDateTime.MIN, which PostgreSQL's driver sends as -infinity.
    OffsetDateTime after = OffsetDateTime.MIN;
    while (!stopped.await(batches == 0 ? Duration.ZERO : pause)) {
      long began = System.nanoTime();
      OffsetDateTime from = after;
      Backend.Pruned batch =
          Backend.inAutoCommit(
              dataSource, backend -> backend.prune(schema, cutoff, from, batchSize));
      if (batch.deleted() == 0) {
        return new PruneReport(check, deleted, batches, true);
      }
      deleted += batch.deleted();
      batches++;
      after = batch.reached();
      Duration took = Duration.ofNanos(System.nanoTime() - began);
      long deletedSoFar = deleted;
      listener.call(target -> target.batchDeleted(batch.deleted(), deletedSoFar, took));
    }
    return new PruneReport(check, deleted, batches, false);
  }

  /**
   * Makes running calls of {@link #prune} stop after their current batch, and later calls stop
   * before their first batch. This method does not block.
   */
  public void stop() {
    stopped.request();
  }

  /**
   * Builds a pruner. Not thread-safe; later changes do not affect a pruner that is already built.
   */
  public static final class Builder {

    private static final int DEFAULT_BATCH = 10_000;

    private @Nullable DataSource dataSource;
    private InboxSchema schema = InboxSchema.SEARCH_PATH;
    private @Nullable Duration keep;
    private Map<String, ?> kafka = Map.of();
    private final List<InboxSource> sources = new ArrayList<>();
    private Duration margin = Duration.ofDays(1);
    private Duration pause = Duration.ofMillis(100);
    private int batch = DEFAULT_BATCH;
    private boolean offsetsSetBackAccepted;
    private boolean offsetsExpireAccepted;
    private PruneListener listener = (deleted, deletedSoFar, took) -> {};

    private Builder() {}

    /**
     * Sets the database that holds the inbox. Required. The role needs SELECT, UPDATE and DELETE on
     * {@code inbox} and {@code inbox_parked}, and if the inbox table is partitioned, the role must
     * own it.
     */
    public Builder dataSource(DataSource inboxDatabase) {
      this.dataSource = requireNonNull(inboxDatabase, "dataSource");
      return this;
    }

    /**
     * Names the database schema that contains the inbox tables. By default, the tables are found
     * through the connection's search path.
     */
    public Builder schema(String name) {
      this.schema = InboxSchema.named(name);
      return this;
    }

    /**
     * Sets the Kafka client's settings: {@code bootstrap.servers} and the credentials. Required.
     */
    public Builder kafka(Map<String, ?> clientSettings) {
      this.kafka = new HashMap<>(clientSettings);
      return this;
    }

    /** Adds a consumer that has messages in the inbox. Call this once for every such consumer. */
    public Builder source(InboxSource source) {
      this.sources.add(requireNonNull(source, "source"));
      return this;
    }

    /**
     * Sets how long inbox rows are kept after their messages were handled. The precision is one
     * millisecond. Required.
     */
    public Builder keep(Duration longEnough) {
      this.keep = atLeastZero("keep", longEnough);
      return this;
    }

    /**
     * Sets the part of {@code keep} that is reserved for clock skew and duplicates from the relay;
     * one day by default.
     */
    public Builder margin(Duration relayOutage) {
      this.margin = atLeastZero("margin", relayOutage);
      return this;
    }

    /** Sets the maximum number of rows that one transaction deletes; 10,000 by default. */
    public Builder batch(int messages) {
      if (messages < 1) {
        throw new IllegalArgumentException("batch is %d: expected 1 or more".formatted(messages));
      }
      this.batch = messages;
      return this;
    }

    /** Sets the delay between two transactions; 100 ms by default. */
    public Builder pause(Duration betweenBatches) {
      this.pause = atLeastZero("pause", betweenBatches);
      return this;
    }

    /**
     * Declares that nobody resets the offsets of the consumer groups that are named with {@link
     * #source}. Pruning is then allowed even if a topic keeps records for longer than {@code keep}.
     */
    public Builder acceptOffsetsSetBack() {
      this.offsetsSetBackAccepted = true;
      return this;
    }

    /**
     * Declares that the offsets of the consumer groups that are named with {@link #source} never
     * expire. Kafka deletes a group's offsets once the group has had no members for {@code
     * offsets.retention.minutes}, so call this only if the groups are never empty for that long.
     */
    public Builder acceptOffsetsExpire() {
      this.offsetsExpireAccepted = true;
      return this;
    }

    /** Sets the listener that is called after each batch. */
    public Builder listener(PruneListener progress) {
      this.listener = requireNonNull(progress, "listener");
      return this;
    }

    /**
     * Builds the pruner, without connecting.
     *
     * @throws IllegalStateException if something required is missing
     */
    public InboxPruner build() {
      require("dataSource", dataSource != null);
      require("keep", keep != null);
      require("kafka", !kafka.isEmpty());
      require("source", !sources.isEmpty());
      return new InboxPruner(this);
    }

    private static void require(String what, boolean there) {
      if (!there) {
        throw new IllegalStateException(
            "Inbox pruner is missing %s. [Hint: call %s(…) before build()]".formatted(what, what));
      }
    }

    private static Duration atLeastZero(String what, Duration value) {
      if (requireNonNull(value, what).isNegative()) {
        throw new IllegalArgumentException(
            "%s is %s: expected a duration of 0 or more".formatted(what, value));
      }
      return value;
    }
  }
}
