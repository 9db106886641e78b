package org.outboxconnect.spring.internal.publish;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.mongodb.MongoException;
import com.mongodb.client.MongoClient;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.InboxTable.Recorded;
import org.outboxconnect.mongodb.internal.MongoInboxEntries;
import org.outboxconnect.spring.internal.SpringInternals;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.data.mongodb.MongoDatabaseFactory;
import org.springframework.data.mongodb.MongoTransactionManager;
import org.springframework.transaction.TransactionManager;

/**
 * Records message IDs in a MongoDB inbox, in the current transaction of a {@link
 * MongoTransactionManager}.
 */
public final class SpringDataMongoInbox implements TransactionInbox {
  private final MongoDatabaseFactory databases;
  private final Function<String, MongoInboxEntries> create;

  /**
   * The inboxes by database name, because the {@link MongoDatabaseFactory} can choose a database
   * for each tenant.
   */
  private final Map<String, MongoInboxEntries> inboxes = new ConcurrentHashMap<>();

  /** Creates the inbox of one consumer. Its entries expire after the time {@code retention}. */
  public SpringDataMongoInbox(
      TransactionManager manager, BeanFactory beans, String consumer, Duration retention) {
    SpringInternals.MONGO_SESSION.verify();
    MongoClient client = beans.getBean(MongoClient.class);
    this.databases = requireNonNull(((MongoTransactionManager) manager).getDatabaseFactory());
    this.create = database -> new MongoInboxEntries(client, database, consumer, retention);
  }

  private MongoInboxEntries current() {
    return inboxes.computeIfAbsent(databases.getMongoDatabase().getName(), create);
  }

  /** Creates the collection and its index. */
  public void install() {
    current().install();
  }

  @Override
  public List<Recorded> record(List<InboxEntry> entries) {
    var _ = TransactionTracker.of(databases).orElseThrow(JdbcInbox::otherTransaction);
    try {
      return current().record(SpringDataMongoOutbox.session(databases), entries);
    } catch (MongoException e) {
      throw requireNonNullElse(
          databases.getExceptionTranslator().translateExceptionIfPossible(e), e);
    }
  }

  @Override
  public boolean contains(UUID id) {
    boolean isNew = record(List.of(InboxEntry.unique(id))).getFirst().isNew();
    if (isNew) {
      remove(List.of(id));
    }
    return !isNew;
  }

  @Override
  public boolean remove(List<UUID> ids) {
    current().remove(SpringDataMongoOutbox.session(databases), ids);
    return true;
  }
}
