package org.outboxconnect.client.consumer;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.consumer.internal.FailureSettings;
import org.outboxconnect.client.consumer.internal.KafkaSettings;
import org.outboxconnect.client.consumer.internal.RecordReader;
import org.outboxconnect.client.consumer.internal.SafeListener;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.StoredPayloads;
import org.outboxconnect.client.consumer.internal.processing.transaction.DataSourceRunner;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.client.internal.ReusedIds;
import org.outboxconnect.contract.internal.Backoff;

/**
 * The options that an {@link InboxConsumer.Builder} has collected. This class has the defaults, and
 * assembles the internal {@link Settings}. Not thread-safe.
 */
final class ConsumerOptions {

  static final int DEFAULT_ATTEMPTS = 5;
  static final int MAX_PARALLEL_KEYS = 1024;

  @Nullable String name;
  @Nullable KafkaSettings kafka;
  List<String> topics = List.of();
  @Nullable DataSource dataSource;
  @Nullable TransactionRunner transactions;
  @Nullable String schema;
  final Map<String, String> idSources = new HashMap<>();
  IdentifyBy identifyBy = IdentifyBy.EVENT_ID;
  IdFunction idFunction = message -> null;
  @Nullable Function<InboxTracing, Settings.Handler> handler;
  InboxTracing tracing = InboxTracing.global();
  boolean handlesBatches;
  @Nullable TransactionPer transactionPer;
  int parallelKeys;
  int attempts = DEFAULT_ATTEMPTS;
  Backoff backoff = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(30));
  @Nullable String deadLetterTopic;
  boolean createsDeadLetterTopic = true;
  boolean acceptsExpiringDeadLetters;
  KeyPolicy keyPolicy = KeyPolicy.WAIT;
  StoredPayloads payloads = StoredPayloads.NONE;
  InboxListener listener = new InboxListener() {};
  Predicate<InboxMessage> filter = message -> true;
  @Nullable MessageContext context;
  FailurePolicy failurePolicy = FailurePolicy.standard();
  Duration maxWait = Duration.ofMinutes(10);
  Duration slowAfter = Duration.ofMinutes(1);
  @Nullable Duration timeout;
  @Nullable Duration redriveInterval;
  boolean logsMessages;
  Consumer<DeadLetterNotice> onDeadLetter = notice -> {};

  Settings settings() {
    KafkaSettings clients = given(kafka, "kafka");
    String inbox = name == null ? clients.groupId() : name;
    TransactionPer scope = scope();
    return new Settings(
        inbox,
        schema == null ? Inbox.forConsumer(inbox) : Inbox.forConsumer(inbox).inSchema(schema),
        schema == null ? InboxSchema.SEARCH_PATH : InboxSchema.named(schema),
        new RecordReader(idSources, identifyBy, idFunction, Inbox.forConsumer(inbox)),
        new ReusedIds(
            "if a producer such as Kafka Streams copies headers, set idFunction(…), or in Spring Boot declare an IdFunction bean"),
        payloads,
        clients,
        topics,
        transactions == null ? new DataSourceRunner(given(dataSource, "dataSource")) : transactions,
        given(handler, "handler").apply(tracing),
        handlesBatches,
        filter,
        context,
        new FailureSettings(
            failurePolicy,
            maxWait,
            slowAfter,
            timeout,
            redriveInterval,
            logsMessages,
            new SafeListener<>(onDeadLetter)),
        scope,
        scope == TransactionPer.BATCH && transactionPer == null && !handlesBatches,
        parallelKeys,
        attempts,
        backoff,
        deadLetterTopic == null ? inbox + ".dead-letters" : deadLetterTopic,
        createsDeadLetterTopic,
        acceptsExpiringDeadLetters,
        keyPolicy,
        new SafeListener<>(listener));
  }

  private TransactionPer scope() {
    if (parallelKeys > 0 && (handlesBatches || transactionPer == TransactionPer.BATCH)) {
      throw new IllegalStateException(
          "Inbox consumer cannot combine parallelKeys with %s, because parallel keys need a transaction for each record. [Hint: remove one of the two]"
              .formatted(handlesBatches ? "batchHandler" : "transactionPer(BATCH)"));
    }
    if (context != null || parallelKeys > 0) {
      return TransactionPer.RECORD;
    }
    return transactionPer == null ? TransactionPer.BATCH : transactionPer;
  }

  private static <T> T given(@Nullable T value, String setting) {
    if (value == null) {
      throw missing(setting);
    }
    return value;
  }

  static IllegalStateException missing(String setting) {
    return new IllegalStateException(
        "Inbox consumer is missing %s. [Hint: call %s(…) before build()]"
            .formatted(setting, setting));
  }
}
