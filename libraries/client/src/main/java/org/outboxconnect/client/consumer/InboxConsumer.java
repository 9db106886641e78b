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
 * <p>{@link #run} polls on the calling thread and the handler runs on a second one, so it may take
 * longer than {@code max.poll.interval.ms}. A rebalance or shutdown waits for the open transaction
 * for half of that interval, and at most 30 seconds.
 *
 * <p>A {@link FailurePolicy} decides what a handler's exception means. Ordinarily, a failing record
 * gets {@link Builder#attempts} attempts, counted across crashes. It then goes to the dead-letter
 * topic and has a row in {@code inbox_parked} until {@link DeadLetters#redrive} applies it. Outages
 * of the database, brokers or payload store are retried indefinitely and do not count as attempts.
 * However, if the database connection breaks three times in a row while the handler runs, that
 * counts as a failure of the handler. If the database is restored or a topic is recreated, the
 * consumer goes back to earlier offsets. After a crash, the consumer that takes over the partition
 * processes the records that were in flight one at a time.
 */
public final class InboxConsumer implements AutoCloseable {

  private final ConsumerRun run;

  private InboxConsumer(Settings settings) {
    this.run = new ConsumerRun(settings);
  }

  /**
   * Prepares a consumer.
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
   * broker answers, it logs a warning every 30 seconds.
   *
   * @throws InboxConsumerException if the dead-letter topic, a table or a privilege is missing, or
   *     a setting is wrong. The consumer has left the group, and nothing is lost
   * @throws IllegalStateException if it was run before
   */
  public void run() {
    run.run();
  }

  /**
   * Lets the open transaction finish, commits its offsets and leaves the group. Returns when {@link
   * #run} has ended, or after a minute. A handler that takes too long is interrupted and its
   * statement is cancelled; that does not count as an attempt.
   *
   * <p>Any thread may call this, repeatedly. Called from a handler or listener, it does not wait.
   */
  @Override
  public void close() {
    run.close();
  }

  /** Returns what is currently delaying the consumer, for gauges and health checks. Thread-safe. */
  public ConsumerState state() {
    return run.state();
  }

  /** The settings of a consumer and of its redrive. Not thread-safe. */
  public static final class Builder {

    private final ConsumerOptions options = new ConsumerOptions();

    private Builder() {}

    /** Names the consumer in the inbox; never change it. The default is the {@code group.id}. */
    public Builder name(String name) {
      options.name = requireNonNull(name, "name");
      return this;
    }

    /**
     * Sets the Kafka settings, which the dead-letter producer shares. {@code max.poll.records} is
     * the batch size. The defaults are {@code auto.offset.reset=earliest}, {@code
     * isolation.level=read_committed} and {@code allow.auto.create.topics=false}. Dead letters are
     * sent compressed.
     *
     * @throws IllegalArgumentException if {@code bootstrap.servers} or {@code group.id} is missing,
     *     or a deserializer or auto-commit is set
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

    /** Lets a framework own the transactions. {@link #dataSource} is then not needed or used. */
    public Builder transactions(TransactionRunner runner) {
      options.transactions = requireNonNull(runner, "runner");
      return this;
    }

    /** Names the schema of the inbox migrations. By default the search path decides. */
    public Builder schema(String name) {
      options.schema = requireNonNull(name, "name");
      return this;
    }

    /**
     * Accepts records of a topic whose header {@code id} is not a UUID, and maps it with {@link
     * MessageIds#of}. This is needed only for records that another product relays. If your own
     * outbox table is adopted, so that a trigger forwards its rows to Outbox Connect, its records
     * already carry a UUID in {@code eventId}. Only one table may write such IDs to the topic.
     *
     * @param source a fixed name for that table; changing it makes applied messages look new
     */
    public Builder idSource(String topic, String source) {
      MessageIds.of(source, ""); // checks the name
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
     * Selects the messages that the handler takes; by default all. The others get no inbox row, so
     * a later version of the handler can receive them after an offset reset. Each rejected event
     * type is logged once.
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

    /** Sets what a handler's exception means. The default is {@link FailurePolicy#standard}. */
    public Builder failurePolicy(FailurePolicy policy) {
      options.failurePolicy = requireNonNull(policy, "policy");
      return this;
    }

    /**
     * Sets how long a partition waits for a service that the handler depends on, before failures
     * count as attempts; see {@link FailureAction#WAIT}. The default is 10 minutes, and zero turns
     * the waiting off. The time starts again when the handler succeeds, and when the partition is
     * assigned to another consumer. Once the time has run out, the records that are already in the
     * topic do not get a new waiting period.
     */
    public Builder maxWait(Duration maxWait) {
      options.maxWait = maxWait.isZero() ? maxWait : positive(maxWait, "maxWait");
      return this;
    }

    /**
     * Sets after how long a running handler is logged with its stack trace; a minute by default.
     */
    public Builder slowAfter(Duration time) {
      options.slowAfter = positive(time, "slowAfter");
      return this;
    }

    /**
     * Interrupts a call of the handler after this time, cancels its statement and counts a failure.
     * There is no timeout by default. A call that ignores interrupts loses its connection 5 seconds
     * later, but blocks the consumer until it returns.
     */
    public Builder timeout(Duration timeout) {
      options.timeout = positive(timeout, "timeout");
      return this;
    }

    /**
     * Redrives the dead letters of the assigned partitions at this interval, except those that are
     * unreadable or have crashed a process. An idle consumer checks every 10 seconds. This needs
     * inbox schema V6 and READ on the dead-letter topic.
     */
    public Builder redriveEvery(Duration interval) {
      options.redriveInterval = positive(interval, "redriveEvery");
      return this;
    }

    /**
     * Calls back after each dead letter is committed, on the handler's thread and outside a
     * transaction. A crash can lose the call.
     */
    public Builder onDeadLetter(Consumer<DeadLetterNotice> callback) {
      options.onDeadLetter = requireNonNull(callback, "callback");
      return this;
    }

    /** Logs the messages of a handler's exceptions, which may quote payloads. Off by default. */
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
     * Sets the scope of a transaction. By default, a {@link #batchHandler} gets a whole poll, and a
     * {@link #handler} gets as many records as it handles in about 100 ms.
     */
    public Builder transactionPer(TransactionPer transactionPer) {
      options.transactionPer = requireNonNull(transactionPer, "transactionPer");
      return this;
    }

    /**
     * Handles the records of up to this many keys at the same time, even if they are in the same
     * partition. It is off by default. The records of a key still run in order, each in its own
     * transaction, and records without a key count as one key of their partition. While a record
     * waits for a retry, only its key waits.
     *
     * <p>The handler, the filter and the context must be thread-safe, and the pool should have one
     * connection more than this number. The consumer reads up to 20,000 records or 32 MiB ahead,
     * shared equally among its partitions. A partition that has used up its share pauses.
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

    /** Sets how often a record is tried individually before it is dead-lettered; 5 by default. */
    public Builder attempts(int attempts) {
      if (attempts < 1) {
        throw new IllegalArgumentException(
            "attempts is %d, expected at least 1. [Hint: leave it out for %d]"
                .formatted(attempts, ConsumerOptions.DEFAULT_ATTEMPTS));
      }
      options.attempts = attempts;
      return this;
    }

    /** Sets the doubling delay between retries. The default is from 1 to 30 seconds. */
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

    /** Names an existing dead-letter topic. The default is {@code <name>.dead-letters}. */
    public Builder deadLetterTopic(String topic) {
      options.deadLetterTopic = requireNonNull(topic, "topic");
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
     * Fetches payloads of up to 64 MiB from the payload store to which the writer has uploaded
     * them. Without a payload store, a record that carries only a reference to its payload is
     * dead-lettered.
     */
    public Builder payloadStore(PayloadStore store) {
      return payloadStore(store, StoredPayloads.NONE.maxBytes());
    }

    /**
     * Fetches and verifies the payloads that were published by reference.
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
     * @throws IllegalStateException if kafka, topics, data source or handler is missing, or if
     *     {@link #parallelKeys} is combined with batches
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
