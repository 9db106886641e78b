package org.outboxconnect.spring.internal.idempotent;

import static java.util.Objects.requireNonNull;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.consumer.InboxListener;
import org.outboxconnect.client.internal.DuplicateRuns;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.client.internal.ReplayCopies;
import org.outboxconnect.client.internal.ReusedIds;
import org.outboxconnect.client.internal.TruncatedIds;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.spring.internal.ConsumerStates;
import org.outboxconnect.spring.internal.DataSources;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.spring.internal.inbox.ListenerProperties;
import org.outboxconnect.spring.internal.migrations.Migrations;
import org.outboxconnect.spring.internal.publish.JdbcInbox;
import org.outboxconnect.spring.internal.publish.SpringDataMongoInbox;
import org.outboxconnect.spring.internal.publish.TransactionInbox;
import org.springframework.context.ApplicationContext;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.util.ClassUtils;

/**
 * Connects one {@code @Idempotent} method to its inbox under one consumer name, and derives the IDs
 * under which the inbox stores the method's records.
 *
 * <p>A <i>replay</i> is an operator's request to publish past events again. The inbox would
 * normally skip those events as duplicates. If a replay is addressed to this consumer, each
 * replayed event therefore gets a new inbox ID, so that the consumer applies the event once more.
 *
 * @param replays an {@link Inbox} that is used only to derive the inbox IDs of replayed events.
 *     This class stores nothing through it
 */
record InboxBinding(
    IdempotentMethod method,
    String consumer,
    Inbox replays,
    TransactionInbox inbox,
    InboxListener metrics,
    PlatformTransactionManager manager,
    ReusedIds reused,
    DuplicateRuns duplicates,
    Map<String, String> mirroredTopics,
    ManualAcks manualAcks) {

  private static final List<String> ADDED_IN_TRANSIT =
      List.of("kafka_", "retry_topic", "outboxReplay", "trace");
  private static final String MONGO_MANAGER =
      "org.springframework.data.mongodb.MongoTransactionManager";

  /**
   * Binds a method to the inbox in the database of its transaction manager, and installs that inbox
   * if necessary.
   */
  static InboxBinding of(
      IdempotentMethod method,
      @Nullable String group,
      ReusedIds reused,
      ApplicationContext context) {
    String named =
        context.getEnvironment().resolveRequiredPlaceholders(method.annotation.consumer());
    String consumer = named.isEmpty() ? group : named;
    if (consumer == null) {
      throw method.refusal(
          "has no group, which is its name in the inbox. [Hint: set groupId, or consumer on @Idempotent]");
    }
    TransactionInbox inbox = inbox(method, consumer, context);
    ListenerProperties properties = context.getBean(ListenerProperties.class);
    return new InboxBinding(
        method,
        consumer,
        Inbox.forConsumer(consumer),
        inbox,
        context.getBean(ConsumerStates.class).metrics(consumer),
        (PlatformTransactionManager) method.manager(context),
        reused,
        new DuplicateRuns(consumer),
        properties.mirroredTopics(),
        new ManualAcks(
            method,
            inbox,
            method.manager(context),
            properties.autoStartup(),
            context.getBean(OutboxProperties.class)));
  }

  private static TransactionInbox inbox(
      IdempotentMethod method, String consumer, ApplicationContext context) {
    OutboxProperties properties = context.getBean(OutboxProperties.class);
    TransactionManager manager = method.manager(context);
    Optional<DataSource> source = DataSources.of(manager);
    if (source.isPresent()) {
      String schema = properties.getInbox().getSchema();
      // With several data sources, install the inbox in the one that this method uses. A single
      // data source needs no such step, because the migrations at startup cover the primary one.
      if (context.getBeanProvider(DataSource.class).stream().count() > 1) {
        context
            .getBeanProvider(Migrations.class)
            .ifAvailable(migrations -> migrations.migrateInbox(source.get()));
      }
      Inbox inbox = Inbox.forConsumer(consumer);
      JdbcInbox table =
          new JdbcInbox(source.get(), schema == null ? inbox : inbox.inSchema(schema));
      if (DataSources.router(source.get()).isEmpty()
          && context.getBean(ListenerProperties.class).autoStartup()) {
        table.requireUsable();
      }
      return table;
    } else if (!isPresent("org.outboxconnect.mongodb.MongoInbox")
        || !isPresent(MONGO_MANAGER)
        || !ClassUtils.resolveClassName(MONGO_MANAGER, InboxBinding.class.getClassLoader())
            .isInstance(manager)) {
      throw method.refusal(
          "has no inbox for its transaction manager, %s. [Hint: name a JDBC or JPA transaction manager in its @Transactional; for MongoDB's, add outbox-mongodb]"
              .formatted(manager.getClass().getSimpleName()));
    }
    SpringDataMongoInbox inbox =
        new SpringDataMongoInbox(
            manager, context, consumer, context.getBean(ListenerProperties.class).pruning().keep());
    if (properties.getMigrations().isEnabled() && properties.getMigrations().isInbox()) {
      inbox.install();
    }
    return inbox;
  }

  private static boolean isPresent(String name) {
    return ClassUtils.isPresent(name, InboxBinding.class.getClassLoader());
  }

  /**
   * Returns the names under which the inbox may have recorded a topic's records. The first is the
   * topic's own name. A topic can be configured as a <i>mirror</i>, which is a copy of another
   * topic. For a mirror, the second name is that of the original topic.
   */
  List<String> namesOf(String topic) {
    String original = mirroredTopics.getOrDefault(topic, topic);
    return original.equals(topic) ? List.of(topic) : List.of(topic, original);
  }

  /**
   * The entries under which the inbox stores a record, one for each name that {@link #namesOf}
   * returns for its topic. The record is a duplicate if the inbox already has any of them. A
   * replay's copy for another consumer has none, and counts as a duplicate too.
   *
   * @param originals the entries of the record that a replay for this consumer repeats
   */
  record Identity(List<InboxEntry> own, List<InboxEntry> originals) {}

  Identity identify(
      ConsumerRecord<?, ?> record, IdempotentContainer container, @Nullable Object[] arguments) {
    Map<String, String> replay = ReplayCopies.headersOf(record);
    if (ReplayCopies.isForAnother(consumer, replay)) {
      return new Identity(List.of(), List.of());
    }
    Origin origin = container.originOf(record);
    String key = method.idOf(arguments);
    List<InboxEntry> own = new ArrayList<>(1);
    List<InboxEntry> originals = new ArrayList<>(0);
    for (String topic : namesOf(origin.topic())) {
      UUID original = idIn(topic, key, record, origin);
      InboxEntry entry = entryOf(replays.idFor(original, replay), record);
      if (!own.contains(entry)) {
        own.add(entry);
        if (!entry.id().equals(original)) {
          originals.add(entryOf(original, record));
        }
      }
    }
    return new Identity(own, originals);
  }

  /** Only an ID from the header {@code eventId} can be shared with another record. */
  private InboxEntry entryOf(UUID id, ConsumerRecord<?, ?> record) {
    Header header = record.headers().lastHeader(HeaderNames.EVENT_ID);
    return !hasBusinessKey()
            && header != null
            && header.value() != null
            && header.value().length > 0
        ? DeserializedKeys.entryOf(id, record)
        : InboxEntry.unique(id);
  }

  /**
   * Whether 0.10.0 has marked this ID as reused, and the ID's row as that of another record. That
   * release failed such a record, which therefore still has to be applied.
   */
  boolean isMarkedAsReuse(UUID id, ConsumerRecord<?, ?> record) {
    return inbox.contains(RecordIds.reuseMarkOf(id))
        && !inbox.contains(DeserializedKeys.ownerMarkOf(id, record));
  }

  private boolean hasBusinessKey() {
    return !method.annotation.id().isEmpty();
  }

  /**
   * Warns if a record has the ID of an earlier record with other content, because it is skipped as
   * a duplicate. Two records with the same business key are real duplicates even if their content
   * differs. They therefore count as different only if they go to different listener methods.
   */
  void noteContent(UUID id, ConsumerRecord<?, ?> record) {
    reused.note(
        id,
        hasBusinessKey() ? method.method.hashCode() : checksum(record),
        record.topic(),
        record.partition(),
        record.offset());
  }

  /**
   * Whether an earlier release has applied this record, and has stored a truncated ID for it in the
   * inbox. That can happen if the header {@code eventId} looks like a UUID, but has its hyphens in
   * other positions. Releases up to 0.7.0 dropped digits when they parsed such a value.
   */
  boolean wasAppliedEarlier(
      ConsumerRecord<?, ?> record, IdempotentContainer container, @Nullable Object[] arguments) {
    if (RecordIds.truncatedUuid(record.headers().lastHeader(HeaderNames.EVENT_ID)) == null
        || method.idOf(arguments) != null) {
      return false;
    }
    boolean isRecorded =
        namesOf(container.originOf(record).topic()).stream()
            .map(topic -> requireNonNull(RecordIds.ofTruncatedEvent(topic, record.headers())))
            .anyMatch(id -> inbox().contains(replays.idFor(id, ReplayCopies.headersOf(record))));
    if (isRecorded) {
      TruncatedIds.warnOfSkip(record.topic() + "-" + record.partition() + "@" + record.offset());
    }
    return isRecorded;
  }

  /**
   * Returns a record's inbox ID for one of the topic names from {@link #namesOf}. The ID is derived
   * from the first of these values that exists: the business key, the event ID, or the record's
   * position in Kafka. The business key is the value of the id expression of {@code @Idempotent}.
   *
   * <p>An ID that is derived from a position ignores the argument {@code topic}, which may name the
   * original of a mirror. Such an ID always uses the topic that was read. A mirror has its own
   * offsets, so the same position in the original topic could belong to a different record.
   */
  private static UUID idIn(
      String topic, @Nullable String key, ConsumerRecord<?, ?> record, Origin origin) {
    UUID id =
        key == null ? RecordIds.ofEvent(topic, record.headers()) : RecordIds.ofKey(topic, key);
    return id != null
        ? id
        : RecordIds.ofPosition(
            origin.topic(), origin.partition(), origin.offset(), origin.timestamp());
  }

  private static int checksum(ConsumerRecord<?, ?> record) {
    // Include the header names in the checksum. Suppose that a listener sends a record back to its
    // topic. The new record can have the same ID, key and value as the original, so the inbox skips
    // it as a duplicate. The listener usually adds a header, however. That header gives the new
    // record another checksum, so the skip causes a warning.
    int headerNames = 0;
    for (Header header : record.headers()) {
      headerNames += isAddedInTransit(header.key()) ? 0 : header.key().hashCode();
    }
    return Objects.hash(
        headerNames,
        record.serializedKeySize(),
        record.serializedValueSize(),
        hash(record.key()),
        hash(record.value()));
  }

  private static boolean isAddedInTransit(String header) {
    for (String prefix : ADDED_IN_TRANSIT) {
      if (header.startsWith(prefix)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Hashes a key or value that is a byte array, string, number or UUID. It returns 0 for any other
   * class, because two objects of such a class may have different hash codes even if they were
   * deserialized from the same bytes.
   */
  private static int hash(@Nullable Object content) {
    if (content instanceof byte[] bytes) {
      return Arrays.hashCode(bytes);
    }
    return content instanceof String || content instanceof Number || content instanceof UUID
        ? content.hashCode()
        : 0;
  }
}
