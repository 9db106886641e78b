package org.outboxconnect.spring.internal.publish;

import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.function.BiConsumer;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.CurrentTransaction;
import org.outboxconnect.client.DeferredEvents;
import org.outboxconnect.client.InvalidEventException;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.PayloadStoreException;
import org.outboxconnect.client.UnsupportedPayloadException;
import org.outboxconnect.client.internal.FollowUps;
import org.outboxconnect.spring.internal.DataSources;
import org.outboxconnect.spring.internal.relay.ManagedRelay;
import org.outboxconnect.sql.SqlMigrator;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Writes events on the connection of Spring's current JDBC or JPA transaction. */
final class JdbcOutbox implements RecordStore {

  private final DataSource dataSource;
  private final TransactionTracker tracker;
  private final Events converter;
  private final OutboxWriter writer;
  private final SeparateTransaction separate;
  private final OutsideSends outside;
  private final boolean flushes;
  private final BiConsumer<String, String> committed;
  private final @Nullable ManagedRelay relay;

  private enum Source {
    PUBLISH,
    SEND
  }

  JdbcOutbox(
      DataSource dataSource,
      TransactionTracker tracker,
      Events converter,
      SeparateTransaction separate,
      OutsideSends outside,
      boolean flushes,
      BiConsumer<String, String> committed,
      @Nullable ManagedRelay relay) {
    this.dataSource = DataSources.resourceKey(dataSource);
    this.relay = relay;
    this.tracker = tracker;
    tracker.guardRoutes(this.dataSource);
    this.converter = converter;
    // This class checks the transaction itself, so it removes the check of LateAppends.
    this.writer = converter.writer().divertedBy((connection, events) -> false);
    this.separate = separate;
    this.outside = outside;
    this.flushes = flushes;
    this.committed = committed;
  }

  @Override
  public List<UUID> publishAll(Collection<?> events) {
    if (FollowUps.drop(events.size())) {
      return Events.ids(converter.of(events));
    }
    if (mustStoreElsewhere()) {
      return storeElsewhere(converter.of(events), outside);
    }
    Tracked transaction = transaction().orElseThrow(Events::noTransaction);
    if (flushes) {
      // Flush the pending JPA changes before writing the events. Outside PostgreSQL, and in a
      // replay, an aggregate's events keep their order only if its row is locked before the event
      // is written. Without the flush, JPA would update and lock that row only at commit.
      transaction.flushEntities();
    }
    List<OutboxEvent> batch = converter.of(events);
    outside.admitIfHandedOver(batch);
    write(batch, transaction, Source.PUBLISH);
    return Events.ids(batch);
  }

  @Override
  public Optional<Tracked> transaction() {
    return TransactionTracker.of(dataSource);
  }

  @Override
  public void append(OutboxEvent event, Tracked transaction) {
    write(List.of(event), transaction, Source.SEND);
  }

  @Override
  public void appendAlone(List<OutboxEvent> events) {
    appendAlone(writer, events);
  }

  /**
   * Stores the events separately if the connection is that of a transaction that has ended, and
   * returns whether it is.
   */
  boolean storeIfEnded(OutboxWriter chosen, Connection connection, List<OutboxEvent> events) {
    boolean hasEnded =
        TransactionSynchronizationManager.getResource(dataSource) instanceof ConnectionHolder holder
            && TransactionTracker.ownerOf(holder).filter(owner -> !owner.isOpen()).isPresent()
            && DataSourceUtils.getTargetConnection(holder.getConnection())
                .equals(DataSourceUtils.getTargetConnection(connection));
    if (hasEnded) {
      outside.admit(events);
      appendAlone(chosen, events);
    }
    return hasEnded;
  }

  private void appendAlone(OutboxWriter chosen, List<OutboxEvent> events) {
    declareTopics(events);
    List<Runnable> afterCommit = new ArrayList<>();
    try {
      separate.run(
          dataSource,
          connection -> {
            // Do not lock the aggregates, even if outbox.lock-aggregates is set. The separate
            // transaction changes no application data, so it has no change whose commit order the
            // lock would protect. Taking the lock could also deadlock, because a transaction that
            // holds the lock may be waiting for this write to complete.
            chosen.withoutLocks((type, id) -> true).appendAll(connection, events);
            if (relay != null) {
              afterCommit.add(relay.afterCommitOn(connection));
            }
          });
    } catch (SQLException e) {
      throw translate(e);
    }
    afterCommit.forEach(Runnable::run);
    Committed.of(events, committed).forEach(Committed::run);
  }

  /**
   * Whether the outbox accepts events for the topic. This method writes one and rolls it back,
   * because a writer's role may not read the relay's list.
   */
  boolean acceptsTopic(String topic) throws SQLException {
    OutboxEvent trial =
        writer
            .event()
            .topic(topic)
            .aggregateType("trial")
            .aggregateId("trial")
            .eventType("Trial")
            .tombstone()
            .build();
    try {
      tryOut(dataSource, same -> writer.withoutLocks((type, id) -> true).append(same, trial));
      return true;
    } catch (UnsupportedPayloadException refused) {
      return false;
    }
  }

  @Override
  public void abort() {
    onConnection(dataSource, same -> CurrentTransaction.jdbc(writer, () -> same).preventCommit());
  }

  private void write(List<OutboxEvent> batch, Tracked transaction, Source source) {
    declareTopics(batch);
    transaction.runOwn(() -> append(batch, transaction, source));
    Committed.of(batch, committed).forEach(transaction::onCommit);
  }

  private void declareTopics(List<OutboxEvent> batch) {
    if (relay != null
        && !relay.isRunning()
        && batch.stream().anyMatch(event -> event.topic().isPresent())) {
      relay.startEarly();
    }
  }

  private void append(List<OutboxEvent> batch, Tracked transaction, Source source) {
    onConnection(
        dataSource,
        connection -> {
          // Refuse a transaction that Spring regards as read-only. OutboxWriter has its own check,
          // but relies on Connection.isReadOnly(), which can be wrong with a
          // LazyConnectionDataSourceProxy. That proxy fetches the real connection at the first
          // statement, and can take it from a separate DataSource for read-only transactions. The
          // proxy does not call setReadOnly() on a connection from that DataSource, so isReadOnly()
          // can return false after the first statement.
          if (TransactionSynchronizationManager.isCurrentTransactionReadOnly()
              && (SqlMigrator.supports(connection) || !connection.isReadOnly())) {
            throw new IllegalTransactionStateException(
                "Cannot publish: the transaction is read-only, so its other changes may not be saved. [Hint: publish in a read-write transaction]");
          }
          DeferredEvents deferred =
              waitsForCommit(connection, transaction, source)
                  ? transaction.sends.open(
                      writer, write -> transaction.runOwn(() -> run(write, connection)))
                  : transaction.sends.waiting();
          Action append =
              deferred == null
                  ? keepingInsertId(same -> AggregateLocks.append(writer, same, batch, transaction))
                  : same -> deferred.add(same, batch);
          if (SqlMigrator.supports(connection)) {
            appendGuarded(connection, append, transaction);
          } else {
            // Check at commit that PostgreSQL has not aborted the transaction. If the application
            // has caught an SQL error and continued, the driver's commit would roll back without an
            // exception.
            transaction.checkAtCommit(
                () -> onConnection(dataSource, OutboxWriter::requireCommittable));
            append.on(connection);
          }
          if (relay != null) {
            transaction.wakeUp = relay.afterCommitOn(connection);
          }
        });
  }

  /**
   * Whether the events should be written only just before the commit, when the transaction has
   * locked the rows that it changes. The order of the outbox's rows is then the commit order.
   *
   * <p>On PostgreSQL, only replays depend on that order. There, only a send under Hibernate waits,
   * because it cannot flush: an entity may be incomplete, or a flush may already be running. A
   * writer that locks aggregates has the order anyway, and so has SQLite with its single writer.
   */
  private boolean waitsForCommit(Connection connection, Tracked transaction, Source source)
      throws SQLException {
    if (writer.locksAggregates()) {
      return false;
    } else if (SqlMigrator.supports(connection)) {
      return transaction.isWatched()
          && !connection.getMetaData().getDatabaseProductName().equals("SQLite");
    }
    return source == Source.SEND && transaction.isHibernate();
  }

  /**
   * Gives each transaction that begins after this call a {@link TransactionGuard}, which detects
   * that the database has rolled the transaction back without Spring's knowledge. Only databases
   * other than PostgreSQL need this guard.
   */
  void guardTransactions() {
    tracker.guard(dataSource);
  }

  private void appendGuarded(Connection connection, Action append, Tracked transaction)
      throws SQLException {
    // Make sure that later transactions get a TransactionGuard. The starter normally turns the
    // guards on when the application starts, if it finds a database other than PostgreSQL. If the
    // database was down at that time, the starter could not identify it, so the guards are still
    // off.
    guardTransactions();
    TransactionGuard guard = transaction.guard;
    transaction.checkAtCommit(() -> onConnection(dataSource, same -> guard.requireIntact()));
    try {
      // Set the mark before an event waits, because its savepoint would write that event.
      guard.mark(connection);
      append.on(connection);
    } catch (InvalidEventException | PayloadStoreException nothingWasSent) {
      throw nothingWasSent;
    } catch (SQLException | RuntimeException rolledBack) {
      guard.noteFailedAppend();
      transaction.setRollbackOnly();
      throw rolledBack;
    }
  }

  /**
   * Runs an action on the current transaction's connection. It translates an {@code SQLException}
   * into an unchecked exception, because by default Spring does not roll back for a checked
   * exception.
   */
  static void onConnection(DataSource dataSource, Action action) {
    Connection connection = DataSourceUtils.getConnection(dataSource);
    try {
      run(action, connection);
    } finally {
      DataSourceUtils.releaseConnection(connection, dataSource);
    }
  }

  /** Makes a write keep {@code LAST_INSERT_ID()}, which the application may be about to read. */
  static Action keepingInsertId(Action write) {
    return connection -> {
      String product = connection.getMetaData().getDatabaseProductName();
      if (!product.equals("MySQL") && !product.equals("MariaDB")) {
        write.on(connection);
        return;
      }
      try (Statement statement = connection.createStatement();
          ResultSet row = statement.executeQuery("SELECT LAST_INSERT_ID()")) {
        row.next();
        BigDecimal id = row.getBigDecimal(1);
        write.on(connection);
        statement.execute("DO LAST_INSERT_ID(" + id + ")");
      }
    };
  }

  private static void run(Action action, Connection connection) {
    try {
      action.on(connection);
    } catch (SQLException e) {
      throw translate(e);
    }
  }

  /** Runs an action in a transaction of its own, and rolls that transaction back. */
  static void tryOut(DataSource dataSource, Action trial) throws SQLException {
    try (Connection connection = dataSource.getConnection()) {
      boolean autoCommit = connection.getAutoCommit();
      connection.setAutoCommit(false);
      try {
        trial.on(connection);
      } finally {
        connection.rollback();
        connection.setAutoCommit(autoCommit);
      }
    }
  }

  private static RuntimeException translate(SQLException e) {
    return Objects.requireNonNullElseGet(
        new SQLExceptionSubclassTranslator().translate("Outbox", null, e),
        () -> new UncategorizedSQLException("Outbox", null, e));
  }

  interface Action {
    void on(Connection connection) throws SQLException;
  }
}
