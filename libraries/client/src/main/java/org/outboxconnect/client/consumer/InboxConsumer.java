package org.outboxconnect.client.consumer;

import static java.util.Objects.requireNonNull;

import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.MessageIds;
import org.outboxconnect.client.PayloadStore;
import org.outboxconnect.client.consumer.internal.KafkaSettings;
import org.outboxconnect.client.consumer.internal.KafkaVersion;
import org.outboxconnect.client.consumer.internal.Received;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.StoredPayloads;
import org.outboxconnect.client.consumer.internal.polling.ConsumerRun;
import org.outboxconnect.contract.internal.Backoff;

/**
 * Reads topics in a consumer group and applies each message once. The handler's writes and the
 * inbox row commit in one durable transaction, and the offset is committed afterwards.
 *
 * <p>{@link #run} polls on the calling thread. The handler runs on a second thread, so the handler
 * may take longer than {@code max.poll.interval.ms}. A rebalance or shutdown waits for the
 * handler's open transaction for up to half of that interval, but no longer than 30 seconds.
 *
 * <p>A {@link FailurePolicy} decides what a handler's exception means. Ordinarily, a failing record
 * is tried {@link Builder#attempts} times. The count of attempts survives a crash. After the last
 * attempt, the consumer sends the record to the dead-letter topic, and adds a row for it to {@code
 * inbox_parked}. That row stays until {@link DeadLetters#redrive} has applied the record.
 *
 * <p>The consumer handles other faults as follows:
 *
 * <ul>
 *   <li>During an outage of the database, the brokers or the {@link PayloadStore}, the consumer
 *       retries indefinitely. Those retries do not count as attempts. However, if the database
 *       connection breaks three times in a row while the handler runs, that counts as a failure of
 *       the handler.
 *   <li>A restore of the database can undo the effects of some records. The consumer then goes back
 *       to earlier offsets, and applies those records again.
 *   <li>If a topic is recreated, the old offsets do not match the new records. A running consumer
 *       therefore reads the new topic from the beginning.
 *   <li>If Kafka truncates a partition's log, as after an unclean leader election, the consumer
 *       continues at the first offset that has a different record.
 *   <li>If Kafka deletes records that the consumer has not read, their partition waits until an
 *       operator resets the group's offset, whatever {@code auto.offset.reset} says.
 *   <li>If the process crashes while records are in flight, the consumer that takes over the
 *       partition processes them as usual. Only records that are in flight during a second crash
 *       then run one at a time, so that another crash can be attributed to one record.
 * </ul>
 */
public final class InboxConsumer implements AutoCloseable {

  private final ConsumerRun run;

  private InboxConsumer(Settings settings) {
    this.run = new ConsumerRun(settings);
  }

  /**
   * Returns a new builder for a consumer.
   *
   * @throws IllegalStateException if kafka-clients is missing or older than 3.7
   */
  public static Builder builder() {
    KafkaVersion.require();
    return new Builder();
  }

  /**
   * Waits for the brokers, joins the group and processes records until {@link #close} is called or
   * this thread is interrupted. After an interrupt, the thread's interrupt flag stays set. While no
   * broker answers, the consumer logs a warning every 30 seconds.
   *
   * @throws InboxConsumerException if a table or a privilege is missing, the dead-letter topic
   *     cannot be created or would delete dead letters, or a setting is wrong. The consumer has
   *     left the group, and nothing is lost
   * @throws IllegalStateException if this consumer has been run before
   */
  public void run() {
    run.run();
  }

  /**
   * Lets the handler's running call finish, commits the calls that have run and their offsets, and
   * leaves the group. Returns when {@link #run} has ended, or after a minute. A handler that takes
   * too long is interrupted and its statement is cancelled; that does not count as an attempt.
   *
   * <p>Any thread may call this method, also more than once. A call from a handler or listener
   * returns without waiting for the consumer to stop.
   */
  @Override
  public void close() {
    run.close();
  }

  /** Returns what is currently delaying the consumer, for gauges and health checks. Thread-safe. */
  public ConsumerState state() {
    return run.state();
  }

  /**
   * The settings of a consumer. They also apply to a <i>redrive</i>, which retries the consumer's
   * dead letters. Not thread-safe.
   */
  public static final class Builder {

    private final ConsumerOptions options = new ConsumerOptions();

    private Builder() {}

    /**
     * Sets the name under which the consumer records messages in the inbox. Never change the name,
     * because messages that were recorded under the old name would not be recognized as duplicates.
     * The default is the {@code group.id}.
     */
    public Builder name(String name) {
      options.name = requireNonNull(name, "name");
      return this;
    }

    /**
     * Sets the Kafka consumer's settings. The producer that sends dead letters uses them too.
     * {@code max.poll.records} is the batch size. The defaults are {@code
     * auto.offset.reset=earliest}, {@code isolation.level=read_committed} and {@code
     * allow.auto.create.topics=false}. Dead letters are sent compressed.
     *
     * @throws IllegalArgumentException if {@code bootstrap.servers} or {@code group.id} is missing,
     *     if a deserializer is set, or if auto-commit is turned on
     */
    public Builder kafka(Map<String, ?> clientSettings) {
      options.kafka = new KafkaSettings(requireNonNull(clientSettings, "clientSettings"));
      return this;
    }

    /** Names the topics to read. */
    public Builder topics(String... topics) {
      options.topics = Arrays.stream(topics).toList();
      return this;
    }

    /**
     * Sets the database that holds the inbox and that the handler writes to. The consumer uses one
     * connection at a time, and one more for each of its {@link #parallelKeys}.
     */
    public Builder dataSource(DataSource dataSource) {
      options.dataSource = requireNonNull(dataSource, "dataSource");
      return this;
    }

    /**
     * Lets a framework, such as Spring, begin and commit the consumer's transactions. {@link
     * #dataSource} is then not needed or used.
     */
    public Builder transactions(TransactionRunner runner) {
      options.transactions = requireNonNull(runner, "runner");
      return this;
    }

    /**
     * Names the database schema that contains the inbox tables. By default, the tables are found
     * through the connection's search path.
     */
    public Builder schema(String name) {
      options.schema = requireNonNull(name, "name");
      return this;
    }

    /**
     * Makes the consumer accept this topic's records even if their header {@code id} is not a UUID.
     * The consumer derives a UUID from that header with {@link MessageIds#of}. Equal IDs yield the
     * same UUID, so all such IDs on the topic must come from one table of the publishing
     * application.
     *
     * <p>This setting is needed only for records that a product other than Outbox Connect
     * publishes. You do not need it for an adopted table, whose rows a trigger forwards to Outbox
     * Connect. The records of an adopted table already carry a UUID in the header {@code eventId}.
     *
     * @param source a fixed name for the table that issues the IDs. The derived UUIDs depend on
     *     this name. If you change the name, messages that were applied under the old name are not
     *     recognized as duplicates
     */
    public Builder idSource(String topic, String source) {
      // This call only validates the source name: it throws if the name is blank.
      MessageIds.of(source, "");
      options.idSources.put(requireNonNull(topic, "topic"), source);
      return this;
    }

    /** Sets what identifies a message. The default is {@link IdentifyBy#EVENT_ID}. */
    public Builder identifyBy(IdentifyBy identity) {
      options.identifyBy = requireNonNull(identity, "identity");
      return this;
    }

    /**
     * Sets a function that identifies messages by their content. A message that was applied before
     * the function was set has another ID in the inbox, so it is not recognized as a duplicate.
     */
    public Builder idFunction(IdFunction function) {
      options.idFunction = requireNonNull(function, "function");
      return this;
    }

    /** Sets the handler for single messages. This or {@link #batchHandler} is required. */
    public Builder handler(MessageHandler handler) {
      requireNonNull(handler, "handler");
      options.handler = chosen -> chosen.adapt(handler);
      options.handlesBatches = false;
      return this;
    }

    /** Sets the handler for whole batches. This or {@link #handler} is required. */
    public Builder batchHandler(BatchHandler handler) {
      requireNonNull(handler, "handler");
      options.handlesBatches = true;
      options.handler =
          untraced ->
              (connection, records) ->
                  handler.handle(
                      connection, records.stream().map(Received.WithMessage::message).toList());
      return this;
    }

    /**
     * Sets a filter that selects the messages for the handler. By default, the handler gets all
     * messages. A rejected message gets no inbox row, so a later version of the handler can receive
     * it after an offset reset. Each rejected event type is logged once.
     */
    public Builder filter(Predicate<InboxMessage> filter) {
      options.filter = requireNonNull(filter, "filter");
      return this;
    }

    /**
     * Sets a {@link MessageContext}, which runs the application's code around each message's
     * transaction. Setting it implies {@link TransactionPer#RECORD}.
     */
    public Builder context(MessageContext context) {
      options.context = requireNonNull(context, "context");
      return this;
    }

    /**
     * Sets the policy that decides whether the consumer retries, waits or dead-letters the record
     * after an exception from the handler. The default is {@link FailurePolicy#standard}.
     */
    public Builder failurePolicy(FailurePolicy policy) {
      options.failurePolicy = requireNonNull(policy, "policy");
      return this;
    }

    /**
     * Sets how long a partition waits during an outage of a service that the handler depends on.
     * The wait begins with the first failure for which the failure policy chooses {@link
     * FailureAction#WAIT}. Once the partition has waited for {@code maxWait}, the handler's
     * failures count as attempts. The default is 10 minutes, and zero turns the waiting off.
     *
     * <p>A new wait can begin after the handler has succeeded, or after the partition has been
     * assigned to another consumer. However, one consumer does not delay a record by {@code
     * maxWait} twice. Suppose that record A waits for the whole {@code maxWait}, while record B is
     * already in the partition behind A. The service recovers, but is down again when B is handled.
     * The wait for A has already delayed B, so B does not wait, and its failures count as attempts
     * at once.
     */
    public Builder maxWait(Duration maxWait) {
      options.maxWait = maxWait.isZero() ? maxWait : positive(maxWait, "maxWait");
      return this;
    }

    /**
     * Sets how long a call of the handler may run before the consumer logs it as slow, with its
     * stack trace. The default is one minute.
     */
    public Builder slowAfter(Duration time) {
      options.slowAfter = positive(time, "slowAfter");
      return this;
    }

    /**
     * Sets a time limit for each call of the handler. There is no limit by default. When a call
     * exceeds the limit, the consumer interrupts it, cancels its SQL statement and counts a
     * failure. If the call ignores the interrupt, the consumer aborts its database connection 5
     * seconds later. The consumer is still blocked until that call returns.
     */
    public Builder timeout(Duration timeout) {
      options.timeout = positive(timeout, "timeout");
      return this;
    }

    /**
     * Makes the consumer redrive the dead letters of its assigned partitions at this interval. It
     * skips the dead letters that are unreadable, and those whose last attempt crashed the process.
     * An idle consumer checks every 10 seconds whether a redrive is due. This setting needs Kafka's
     * READ permission on the dead-letter topic.
     */
    public Builder redriveEvery(Duration interval) {
      options.redriveInterval = positive(interval, "redriveEvery");
      return this;
    }

    /**
     * Sets a callback that runs after each dead letter has been committed. The callback runs on the
     * handler's thread, outside any transaction. If the process crashes after the commit, the
     * callback may never run for that dead letter.
     */
    public Builder onDeadLetter(Consumer<DeadLetterNotice> callback) {
      options.onDeadLetter = requireNonNull(callback, "callback");
      return this;
    }

    /**
     * Sets whether the log includes the message text of a handler's exceptions. This is off by
     * default, because that text may quote payloads.
     */
    public Builder logExceptionMessages(boolean log) {
      options.logsMessages = log;
      return this;
    }

    private static Duration positive(Duration time, String setting) {
      if (time.isNegative() || time.isZero()) {
        throw new IllegalArgumentException(
            "%s is %s, expected a positive time. [Hint: leave it out for the default]"
                .formatted(setting, time));
      }
      return time;
    }

    /**
     * Sets how many records one transaction applies. By default, a transaction of a {@link
     * #batchHandler} applies all records of a poll. A transaction of a {@link #handler} applies as
     * many records as that handler processes in about 100 ms.
     */
    public Builder transactionPer(TransactionPer transactionPer) {
      options.transactionPer = requireNonNull(transactionPer, "transactionPer");
      return this;
    }

    /**
     * Handles the records of up to this many keys at the same time, even if they are in the same
     * partition. It is off by default. The records of a key still run in order, each in its own
     * transaction, and the records of a partition that have no key are treated as if they shared
     * one key. While a record waits for a retry, only the later records with the same key are
     * delayed.
     *
     * <p>The handler, the filter and the context must be thread-safe, and the connection pool
     * should have {@code keys + 1} connections. The consumer buffers up to 20,000 unprocessed
     * records or 32 MiB. The assigned partitions share that buffer, and are paused while it is
     * full.
     *
     * @param keys from 1 to 1,024
     */
    public Builder parallelKeys(int keys) {
      if (keys < 1 || keys > ConsumerOptions.MAX_PARALLEL_KEYS) {
        throw new IllegalArgumentException(
            "parallelKeys is %d, expected 1 to %d. [Hint: leave it out to handle one record at a time]"
                .formatted(keys, ConsumerOptions.MAX_PARALLEL_KEYS));
      }
      options.parallelKeys = keys;
      return this;
    }

    /**
     * Sets how many times a record is tried before it is dead-lettered. The default is 5. A failed
     * transaction that contains several records does not count as an attempt for any of them. The
     * consumer then processes the records individually, and counts only those attempts.
     */
    public Builder attempts(int attempts) {
      if (attempts < 1) {
        throw new IllegalArgumentException(
            "attempts is %d, expected at least 1. [Hint: leave it out for %d]"
                .formatted(attempts, ConsumerOptions.DEFAULT_ATTEMPTS));
      }
      options.attempts = attempts;
      return this;
    }

    /**
     * Sets the delay between retries, which starts at {@code first} and doubles up to {@code
     * longest}. The defaults are 1 second and 30 seconds.
     */
    public Builder backoff(Duration first, Duration longest) {
      if (first.isNegative() || first.isZero() || longest.compareTo(first) < 0) {
        throw new IllegalArgumentException(
            ("backoff is [%s, %s], expected a positive first delay and a maximum that is not"
                    + " shorter. [Hint: leave it out for the default]")
                .formatted(first, longest));
      }
      options.backoff = new Backoff(first, longest);
      return this;
    }

    /** Names the dead-letter topic. The default is {@code <name>.dead-letters}. */
    public Builder deadLetterTopic(String topic) {
      options.deadLetterTopic = requireNonNull(topic, "topic");
      return this;
    }

    /**
     * Sets whether the consumer creates a missing dead-letter topic, with one partition and
     * unlimited retention. This is on by default. If it is off, a missing topic fails the start.
     */
    public Builder createDeadLetterTopic(boolean create) {
      options.createsDeadLetterTopic = create;
      return this;
    }

    /**
     * Sets whether the dead-letter topic may delete records, by their age, by its size or by
     * compaction. By default, such a topic fails the start, because a deleted dead letter cannot be
     * redriven. The consumer can check that only if it has DESCRIBE_CONFIGS on the topic.
     */
    public Builder acceptExpiringDeadLetters(boolean accept) {
      options.acceptsExpiringDeadLetters = accept;
      return this;
    }

    /**
     * Sets what happens to the later records of a key that has a dead letter. The default is {@link
     * KeyPolicy#WAIT}.
     */
    public Builder keyPolicy(KeyPolicy keyPolicy) {
      options.keyPolicy = requireNonNull(keyPolicy, "keyPolicy");
      return this;
    }

    /**
     * Sets the storage, such as S3, to which the writer uploads large payloads. The record of such
     * an event carries only a reference, and the consumer fetches the payload, which may have up to
     * 64 MiB. If no payload store is set, such a record is dead-lettered.
     */
    public Builder payloadStore(PayloadStore store) {
      return payloadStore(store, StoredPayloads.NONE.maxBytes());
    }

    /**
     * Sets the payload store like {@link #payloadStore(PayloadStore)}, but with a custom size
     * limit. The consumer verifies the size and checksum of each payload that it fetches.
     *
     * @param maxBytes the size limit. A record with a larger payload is dead-lettered. If the
     *     payloads of a batch together exceed the limit, the batch is processed one record at a
     *     time
     */
    public Builder payloadStore(PayloadStore store, int maxBytes) {
      options.payloads = new StoredPayloads(requireNonNull(store, "store"), maxBytes);
      return this;
    }

    /** Configures the spans of a {@link #handler}. The default is {@link InboxTracing#global}. */
    public Builder tracing(InboxTracing tracing) {
      options.tracing = requireNonNull(tracing, "tracing");
      return this;
    }

    /** Sets the listener for metrics and alerts. */
    public Builder listener(InboxListener listener) {
      options.listener = requireNonNull(listener, "listener");
      return this;
    }

    /**
     * Creates the consumer, without connecting.
     *
     * @throws IllegalStateException if the Kafka settings, the topics, the data source or the
     *     handler is missing, or if {@link #parallelKeys} is combined with {@link #batchHandler} or
     *     {@link TransactionPer#BATCH}
     * @throws IllegalArgumentException if the name is not valid for {@link Inbox#forConsumer}
     */
    public InboxConsumer build() {
      Settings checked = settings();
      if (checked.topics().isEmpty()) {
        throw ConsumerOptions.missing("topics");
      }
      return new InboxConsumer(checked);
    }

    Settings settings() {
      return options.settings();
    }
  }
}
