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
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.InboxSchema;

/**
 * Deletes messages from the inbox that can't come again, in batches, after it has asked Kafka
 * whether that is so.
 *
 * <p><b>When can a message come again after it was deleted?</b> It was handled at {@code
 * received_at}, and is deleted once that is older than {@code keep}. It comes again when a record
 * with its id is read after that: so as long as one is in the log, and the group can come to it.
 *
 * <ul>
 *   <li>Kafka deletes whole segments. From its append on a record can be read for at most {@code
 *       retention.ms} + {@code segment.ms} (both seven days by default) + {@code
 *       message.timestamp.after.max.ms} (an hour) + {@code log.retention.check.interval.ms} (five
 *       minutes): its <em>life</em>. With {@code retention.ms=-1} or any compaction it is for ever.
 *       {@code retention.bytes} can only make it shorter.
 *   <li>A record is handled after its append, never before. So if {@code keep} ≥ life + margin, it
 *       is out of the log when its id is deleted, wherever the offsets of the group are, whatever
 *       becomes of them, and however far the consumer was behind: a group that is late has handled
 *       its messages late.
 *   <li>Otherwise the offsets decide. Before the committed one a record comes again only if offsets
 *       go back: set back by hand, or lost ({@code offsets.retention.minutes}) with {@code
 *       auto.offset.reset=earliest}, or {@code by_duration} with more than {@code keep}. From the
 *       committed one on it comes for certain, and may have been handled, if the consumer ended
 *       between its transaction and its commit of offsets. Records are appended in the order of
 *       their offsets; so nothing of this is deleted as long as the committed offset isn't before
 *       the first record whose timestamp is at least the cutoff + {@code
 *       message.timestamp.after.max.ms} + margin.
 * </ul>
 *
 * <p>The margin is for what can't be asked: clocks that differ, a transaction that began before its
 * record was read, and repeats of the relay, which are records of their own. Make it longer than a
 * relay may be down, as it then repeats what it had sent last.
 *
 * <p>The cutoff is fixed when the check is made, and stays for the whole run; so a run that takes
 * hours deletes nothing that the check has not covered.
 *
 * <p>All messages of the table are pruned, so all consumers that have any there must be named. Safe
 * for use by many threads and in many processes at once; each run asks anew.
 */
public final class InboxPruner {

  private static final System.Logger LOG = System.getLogger(InboxPruner.class.getName());

  private final InboxTable table;
  private final PruneChecker checker;
  private final Duration keep;
  private final Builder settings;
  private final SafeListener<PruneListener> listener;
  private final CountDownLatch stopped = new CountDownLatch(1);

  private InboxPruner(Builder builder) {
    this.settings = builder;
    this.listener = new SafeListener<>(builder.listener);
    this.keep = requireNonNull(builder.keep);
    this.table = new InboxTable(requireNonNull(builder.dataSource), builder.schema);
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

  /** Prepares a pruner. */
  public static Builder builder() {
    return new Builder();
  }

  /**
   * Says whether messages may be deleted now, and deletes none. Asks the database for its clock and
   * for the names of consumers, and Kafka for the rest; if Kafka doesn't answer, that is a reason.
   *
   * @throws SQLException if the database can't be asked
   */
  public PruneCheck check() throws SQLException {
    return check(table.cutoff(keep));
  }

  private PruneCheck check(OffsetDateTime cutoff) throws SQLException {
    return new PruneCheck(
        cutoff.toInstant(), checker.reasons(table.consumers(), cutoff.toInstant()));
  }

  /**
   * Checks, and if nothing speaks against it deletes all messages that were handled more than
   * {@code keep} ago, on the calling thread: each batch in a transaction and on a connection of its
   * own, with a pause in between. Consumers don't wait for it, except one that gets a message again
   * which is being deleted at that moment.
   *
   * @return what was done; a refusal is no exception
   * @throws SQLException if the database fails, also when the migrations have not been run; what
   *     earlier batches deleted stays deleted, and the next run goes on
   */
  public PruneReport prune() throws SQLException {
    OffsetDateTime cutoff = table.cutoff(keep);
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
    OffsetDateTime after = InboxTable.OLDEST;
    while (!isStopped(batches == 0 ? Duration.ZERO : settings.pause)) {
      long began = System.nanoTime();
      InboxTable.Batch batch = table.prune(cutoff, after, settings.batch);
      if (batch.deleted() == 0) {
        return new PruneReport(check, deleted, batches, true);
      }
      deleted += batch.deleted();
      batches++;
      after = batch.reached();
      Duration took = Duration.ofNanos(System.nanoTime() - began);
      long deletedSoFar = deleted;
      listener.tell(told -> told.batchDeleted(batch.deleted(), deletedSoFar, took));
    }
    return new PruneReport(check, deleted, batches, false);
  }

  /** Waits for the end of the pause; an interrupt stops as well. */
  private boolean isStopped(Duration pause) {
    try {
      return stopped.await(pause.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return true;
    }
  }

  /**
   * Ends runs in work after their batch, and later ones before their first, for good. From any
   * thread; returns at once.
   */
  public void stop() {
    stopped.countDown();
  }

  /** Prepares a pruner. For one thread; what is built doesn't change with it any more. */
  public static final class Builder {

    private static final int DEFAULT_BATCH = 10_000;

    private @Nullable DataSource dataSource;
    private InboxSchema schema = InboxSchema.SEARCH_PATH;
    private @Nullable Duration keep;
    private Map<String, ?> kafka = Map.of();
    private List<InboxSource> sources = new ArrayList<>();
    private Duration margin = Duration.ofDays(1);
    private Duration pause = Duration.ofMillis(100);
    private int batch = DEFAULT_BATCH;
    private boolean offsetsSetBackAccepted;
    private boolean offsetsExpireAccepted;
    private PruneListener listener = (deleted, deletedSoFar, took) -> {};

    private Builder() {}

    private Builder(Builder other) {
      this.dataSource = other.dataSource;
      this.schema = other.schema;
      this.keep = other.keep;
      this.kafka = other.kafka;
      this.sources = other.sources;
      this.margin = other.margin;
      this.pause = other.pause;
      this.batch = other.batch;
      this.offsetsSetBackAccepted = other.offsetsSetBackAccepted;
      this.offsetsExpireAccepted = other.offsetsExpireAccepted;
      this.listener = other.listener;
    }

    /**
     * The database of the inbox. Its role needs SELECT, UPDATE and DELETE on {@code inbox} and
     * {@code inbox_parked}; an inbox in partitions is pruned by its owner. Required.
     */
    public Builder dataSource(DataSource inboxDatabase) {
      this.dataSource = requireNonNull(inboxDatabase, "dataSource");
      return this;
    }

    /**
     * Names the schema in which the inbox migrations ran, as {@link
     * org.outboxconnect.client.Inbox#inSchema} does. By default the connection's search path
     * decides.
     */
    public Builder schema(String name) {
      this.schema = InboxSchema.named(name);
      return this;
    }

    /** Settings of a Kafka client: {@code bootstrap.servers} and the login. Required. */
    public Builder kafka(Map<String, ?> clientSettings) {
      this.kafka = new HashMap<>(clientSettings);
      return this;
    }

    /** A consumer that has messages in the inbox. Required for each of them. */
    public Builder source(InboxSource source) {
      this.sources = new ArrayList<>(sources);
      this.sources.add(requireNonNull(source, "source"));
      return this;
    }

    /** How long messages are remembered after they were handled, to the millisecond. Required. */
    public Builder keep(Duration longEnough) {
      this.keep = atLeastZero("keep", longEnough);
      return this;
    }

    /** What of it is left for clocks and for repeats of the relay; a day if not set. */
    public Builder margin(Duration relayOutage) {
      this.margin = atLeastZero("margin", relayOutage);
      return this;
    }

    /** Largest number of messages of one transaction; 10,000 if not set. */
    public Builder batch(int messages) {
      if (messages < 1) {
        throw new IllegalArgumentException("batch is %d: expected 1 or more".formatted(messages));
      }
      this.batch = messages;
      return this;
    }

    /** Between two transactions; 100 ms if not set. */
    public Builder pause(Duration betweenBatches) {
      this.pause = atLeastZero("pause", betweenBatches);
      return this;
    }

    /**
     * States that nobody ever sets the offsets of these groups back. Topics may then keep records
     * for longer than {@code keep}, or for ever; what happens by itself is still checked.
     */
    public Builder acceptOffsetsSetBack() {
      this.offsetsSetBackAccepted = true;
      return this;
    }

    /**
     * States that these groups are never without a member for {@code offsets.retention.minutes}, so
     * that a group with {@code auto.offset.reset=earliest} doesn't begin anew.
     */
    public Builder acceptOffsetsExpire() {
      this.offsetsExpireAccepted = true;
      return this;
    }

    /** Told after each batch. */
    public Builder listener(PruneListener progress) {
      this.listener = requireNonNull(progress, "listener");
      return this;
    }

    /**
     * Builds it; nothing is connected yet.
     *
     * @throws IllegalStateException if something required is missing
     */
    public InboxPruner build() {
      require("dataSource", dataSource != null);
      require("keep", keep != null);
      require("kafka", !kafka.isEmpty());
      require("source", !sources.isEmpty());
      return new InboxPruner(new Builder(this));
    }

    private static void require(String what, boolean there) {
      if (!there) {
        throw new IllegalStateException(
            "Inbox pruner without %s. [Hint: call %s(…) before build()]".formatted(what, what));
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
