package org.outboxconnect.spring.internal.publish;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.mongodb.ClientSessionOptions;
import com.mongodb.MongoException;
import com.mongodb.ReadPreference;
import com.mongodb.TransactionOptions;
import com.mongodb.WriteConcern;
import com.mongodb.client.ClientSession;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Function;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.internal.FollowUps;
import org.outboxconnect.mongodb.MongoOutbox;
import org.outboxconnect.spring.internal.SpringInternals;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Writes events to a MongoDB outbox, in Spring Data MongoDB's current transaction. */
final class SpringDataMongoOutbox implements RecordStore {

  private final MongoDatabaseFactory databases;
  private final Function<String, MongoOutbox> create;
  private final Events converter;
  private final OutsideSends outside;
  private final BiConsumer<String, String> committed;

  /**
   * The outboxes by database name, because the {@link MongoDatabaseFactory} can choose a database
   * for each tenant.
   */
  private final Map<String, MongoOutbox> outboxes = new ConcurrentHashMap<>();

  SpringDataMongoOutbox(
      MongoDatabaseFactory databases,
      Function<String, MongoOutbox> create,
      Events converter,
      OutsideSends outside,
      BiConsumer<String, String> committed) {
    SpringInternals.MONGO_SESSION.verify();
    this.databases = databases;
    this.create = create;
    this.converter = converter;
    this.outside = outside;
    this.committed = committed;
  }

  MongoOutbox current() {
    return outboxes.computeIfAbsent(databases.getMongoDatabase().getName(), create);
  }

  @Override
  public List<UUID> publishAll(Collection<?> events) {
    if (FollowUps.drop(events.size())) {
      return Events.ids(converter.of(events));
    }
    if (mustStoreElsewhere()) {
      return storeElsewhere(converter.of(events), outside);
    }
    Tracked transaction = transaction().orElseThrow(SpringDataMongoOutbox::noTransaction);
    if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      throw new IllegalTransactionStateException(
          "Cannot publish: the transaction is read-only. [Hint: publish in a read-write transaction]");
    }
    List<OutboxEvent> batch = converter.of(events);
    outside.admitIfHandedOver(batch);
    write(batch, transaction);
    return Events.ids(batch);
  }

  private static IllegalTransactionStateException noTransaction() {
    return new IllegalTransactionStateException(
        "Cannot publish: no MongoDB transaction is active. [Hint: define a MongoTransactionManager bean, and publish inside the @Transactional method that changes your data, called through its Spring bean]");
  }

  @Override
  public Optional<Tracked> transaction() {
    return TransactionTracker.of(databases);
  }

  @Override
  public void append(OutboxEvent event, Tracked transaction) {
    write(List.of(event), transaction);
  }

  @Override
  public void appendAlone(List<OutboxEvent> events) {
    try (ClientSession session = databases.getSession(ClientSessionOptions.builder().build())) {
      session.withTransaction(
          () -> {
            current().appendAll(session, events);
            return events;
          },
          TransactionOptions.builder()
              .writeConcern(WriteConcern.MAJORITY)
              .readPreference(ReadPreference.primary())
              .build());
    }
    Committed.of(events, committed).forEach(Committed::run);
  }

  @Override
  public void abort() {
    ClientSession session = session(databases);
    if (session.hasActiveTransaction()) {
      session.abortTransaction();
    }
  }

  private void write(List<OutboxEvent> batch, Tracked transaction) {
    try {
      current().appendAll(session(databases), batch);
    } catch (MongoException e) {
      transaction.setRollbackOnly();
      throw requireNonNullElse(
          databases.getExceptionTranslator().translateExceptionIfPossible(e), e);
    }
    Committed.of(batch, committed).forEach(transaction::onCommit);
  }

  static ClientSession session(MongoDatabaseFactory databases) {
    Object holder = requireNonNull(TransactionSynchronizationManager.getResource(databases));
    return (ClientSession) requireNonNull(SpringInternals.MONGO_SESSION.on(holder));
  }
}
