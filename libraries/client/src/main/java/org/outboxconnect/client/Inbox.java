package org.outboxconnect.client;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.client.internal.StandardBackend;
import org.outboxconnect.client.internal.Text;
import org.outboxconnect.client.internal.Transactions;
import org.outboxconnect.client.internal.jdbc.InboxRecorder;

/**
 * Records which messages a consumer has applied, in the transaction that applies them, so that a
 * message that is delivered twice takes effect once.
 *
 * <p>Safe for use by many threads. A {@link Connection} is not: it is used on the calling thread
 * only, and never kept, committed or closed here. On databases other than PostgreSQL, a failure to
 * record a message rolls the whole transaction back. So does a deadlock or a failed append to the
 * outbox, even if the handler catches the exception.
 *
 * <p>{@link #apply(DataSource, UUID, InboxHandler)} opens a transaction, records the message, calls
 * the handler and commits. {@link #apply(Connection, UUID, InboxHandler)} and {@link #applyAll}
 * record and call the handler in the caller's transaction. {@link #record} and {@link #recordAll}
 * only record, so the caller also writes the message's effect, that is, the changes that the
 * message causes.
 *
 * <p>On PostgreSQL, {@link #record} and {@code apply} need only the table {@code inbox}, with the
 * primary key {@code (consumer, message_id)}. The methods for lists need the inbox migrations.
 *
 * <p>If table {@code inbox} cannot detect duplicates, for example because its primary key is
 * missing, every call throws {@link OutboxException} and the caller must roll back. The table is
 * checked on first use and every second, and its indexes also before a message is skipped. A unique
 * index on columns that you added is accepted. If {@code synchronous_commit} is off, every call
 * turns it on for the rest of the transaction, so that the message can be acknowledged as soon as
 * the commit returns. Other values of that setting stay unchanged.
 */
public final class Inbox {

  private static final int MAX_NAME_LENGTH = 200;
  private final String consumer;
  private final InboxRecorder postgres;
  private final InboxRecorder standard;

  private Inbox(String consumer, InboxSchema schema) {
    this.consumer = consumer;
    this.postgres = new PostgresInboxRecorder(consumer, schema);
    this.standard = new SqlInboxRecorder(consumer, schema);
  }

  private InboxRecorder recorder(Connection connection) throws SQLException {
    return Backend.of(connection) instanceof StandardBackend ? standard : postgres;
  }

  /**
   * The inbox of one consumer. Consumers with different names each apply a message once.
   *
   * @param consumer name that stays the same over restarts and instances, at most 200 characters
   * @throws IllegalArgumentException if the name is blank, too long or can't be stored
   */
  public static Inbox forConsumer(String consumer) {
    requireNonNull(consumer, "consumer");
    Optional<String> unstorable = Text.unstorable(consumer);
    if (consumer.isBlank()) {
      throw badName(consumer, "is blank");
    } else if (!consumer.equals(consumer.strip())) {
      throw badName(consumer, "begins or ends with whitespace");
    } else if (consumer.length() > MAX_NAME_LENGTH) {
      throw badName(consumer, "has more than %d characters".formatted(MAX_NAME_LENGTH));
    } else if (unstorable.isPresent()) {
      throw badName(
          consumer, "contains %s, which PostgreSQL cannot store".formatted(unstorable.get()));
    }
    return new Inbox(consumer, InboxSchema.SEARCH_PATH);
  }

  /**
   * Returns this consumer's inbox in the given schema, instead of on the connection's search path.
   * Use it if the application has a table named {@code inbox} of its own.
   *
   * @param schema where the inbox migrations ran: 1 to 63 ASCII letters, digits, _ or -
   * @throws IllegalArgumentException if it is not such a name
   */
  public Inbox inSchema(String schema) {
    return new Inbox(consumer, InboxSchema.named(schema));
  }

  /**
   * Returns the ID to pass to the other methods for a record. That is normally the event's ID. The
   * exception is a record from a replay, in which an operator has past events published again. If
   * the replay is addressed to this consumer, the result is derived from the event's ID and the
   * replay's ID, so that the consumer applies the event once more, however often the record is
   * delivered.
   *
   * @param eventId the record's header {@code id}
   * @param headers the record's headers; only {@code outboxReplayId} and {@code outboxReplayFor}
   *     are read
   */
  public UUID idFor(UUID eventId, Map<String, String> headers) {
    requireNonNull(eventId, "eventId");
    String replay = headers.get("outboxReplayId");
    return replay != null && consumer.equals(headers.get("outboxReplayFor"))
        ? MessageIds.of("replay " + replay, eventId.toString())
        : eventId;
  }

  private static IllegalArgumentException badName(String consumer, String problem) {
    return new IllegalArgumentException(
        "Inbox consumer [%s] %s. [Hint: use a short fixed name, for example shipping]"
            .formatted(Text.printable(consumer, MAX_NAME_LENGTH), problem));
  }

  /**
   * Records that this consumer applies the message, in the caller's transaction. If that rolls
   * back, the message counts as never seen.
   *
   * <p>If another transaction has recorded the same message and is still open, this call waits for
   * its end: after its commit the outcome is {@link InboxOutcome#DUPLICATE}, after its rollback
   * {@link InboxOutcome#FIRST_TIME}. At REPEATABLE READ and SERIALIZABLE the waiting call fails
   * with SQLSTATE 40001 instead, and the caller retries its transaction.
   *
   * @param connection open connection with auto-commit off, the one that the effect is written on
   * @param messageId the record's header {@code id}
   * @return whether to apply the message or to skip it
   * @throws UnusableConnectionException if the connection is closed, read-only or in auto-commit
   *     mode; nothing has been sent
   * @throws MissingSchemaException if the migrations have not been run; the caller must roll back
   * @throws AbortedTransactionException if an earlier statement of the transaction failed; the
   *     caller must roll back
   * @throws SQLException if the server refuses for another reason; the caller must roll back
   */
  public InboxOutcome record(Connection connection, UUID messageId) throws SQLException {
    requireNonNull(connection, "connection");
    String what = "record " + describe(messageId);
    CallerTransaction.require(connection, what);
    return recorder(connection).insert(connection, messageId, what);
  }

  /**
   * Records that this consumer applies the messages: like {@link #record} for each of them, with
   * one statement. Two lists that overlap don't deadlock.
   *
   * @param connection open connection with auto-commit off, the one that the effects are written on
   * @param messageIds the records' headers {@code id}; may be empty
   * @return an outcome for each ID, in the same order. If an ID is repeated in the list, every
   *     occurrence after the first is a duplicate
   * @throws UnusableConnectionException if the connection is closed, read-only or in auto-commit
   *     mode; nothing has been sent
   * @throws MissingSchemaException if the migrations have not been run; the caller must roll back
   * @throws AbortedTransactionException if an earlier statement of the transaction failed; the
   *     caller must roll back
   * @throws SQLException if the server refuses for another reason; the caller must roll back
   */
  public List<InboxOutcome> recordAll(Connection connection, List<UUID> messageIds)
      throws SQLException {
    requireNonNull(connection, "connection");
    List<UUID> ids = List.copyOf(messageIds);
    String what = "record " + describe(ids);
    CallerTransaction.require(connection, what);
    return recorder(connection).insertAll(connection, ids, what);
  }

  /**
   * Undoes {@link #record} in the caller's transaction, so that a redelivery of these messages is
   * applied. It needs the DELETE privilege.
   *
   * @throws SQLException as {@link #record} does
   */
  public void remove(Connection connection, List<UUID> messageIds) throws SQLException {
    CallerTransaction.require(connection, "remove " + describe(messageIds));
    CallerTransaction.requireCommittable(connection);
    recorder(connection).deleteAll(connection, List.copyOf(messageIds));
  }

  /**
   * Records the message and applies it, if it is the first time, in the caller's transaction.
   * Nothing is committed: the effect and the inbox row become durable when the caller commits.
   *
   * <p>The effect and the inbox row are written inside a savepoint. If this method throws, both are
   * undone and the rest of the transaction is unchanged, unless stated otherwise below. So a caller
   * that swallows the exception and commits has not applied the message, and will get it again.
   *
   * @param connection open connection with auto-commit off
   * @param messageId the record's header {@code id}
   * @param handler called on this thread and this connection, only for the first time
   * @return {@link InboxOutcome#FIRST_TIME} if the handler was called; what it and the inbox wrote
   *     can be committed
   * @throws X what the handler threw
   * @throws AbortedTransactionException if a statement of the handler failed and the handler still
   *     returned normally
   * @throws EndedTransactionException if the handler tried to commit, roll back, close the
   *     connection or switch auto-commit on, which is rejected. It is also thrown if the handler
   *     has ended the transaction with an SQL statement; in that case the caller must roll back
   * @throws UnusableConnectionException if the connection is closed, read-only or in auto-commit
   *     mode; nothing has been sent
   * @throws MissingSchemaException if the migrations have not been run
   * @throws SQLException if the server refuses for another reason. With SQLSTATE 40001 and 40P01
   *     the caller rolls back and retries its transaction, as for {@link #record}
   */
  public <X extends Exception> InboxOutcome apply(
      Connection connection, UUID messageId, InboxHandler<X> handler) throws SQLException, X {
    requireNonNull(connection, "connection");
    requireNonNull(handler, "handler");
    String what = "apply " + describe(messageId);
    return HandlerScope.run(
        connection,
        what,
        () -> {
          InboxOutcome outcome = recorder(connection).insert(connection, messageId, what);
          if (outcome == InboxOutcome.FIRST_TIME) {
            HandlerScope.<X>handle(connection, what, guarded -> handler.handle(guarded, messageId));
          }
          return outcome;
        });
  }

  /**
   * Records the messages and applies those that are not duplicates, all or none, in the caller's
   * transaction. Everything else is as with {@link #apply(Connection, UUID, InboxHandler)}.
   *
   * @param messageIds the records' headers {@code id}; may be empty
   * @param handler called once, or not at all if all are duplicates
   * @return an outcome for each id, as {@link #recordAll} does
   * @throws X what the handler threw
   * @throws SQLException if the server refuses, as with {@link #apply(Connection, UUID,
   *     InboxHandler)}
   */
  public <X extends Exception> List<InboxOutcome> applyAll(
      Connection connection, List<UUID> messageIds, InboxBatchHandler<X> handler)
      throws SQLException, X {
    requireNonNull(connection, "connection");
    requireNonNull(handler, "handler");
    List<UUID> ids = List.copyOf(messageIds);
    String what = "apply " + describe(ids);
    return HandlerScope.run(
        connection,
        what,
        () -> {
          List<InboxOutcome> outcomes = recorder(connection).insertAll(connection, ids, what);
          List<UUID> fresh = firstTimes(ids, outcomes);
          if (!fresh.isEmpty()) {
            HandlerScope.<X>handle(connection, what, guarded -> handler.handle(guarded, fresh));
          }
          return outcomes;
        });
  }

  private static List<UUID> firstTimes(List<UUID> ids, List<InboxOutcome> outcomes) {
    return IntStream.range(0, ids.size())
        .filter(i -> outcomes.get(i) == InboxOutcome.FIRST_TIME)
        .mapToObj(ids::get)
        .toList();
  }

  /**
   * Records the message and applies it, if it is the first time, in a transaction of its own, and
   * commits. At every isolation level: if two calls apply the same message concurrently, one takes
   * effect, and the other waits and returns {@link InboxOutcome#DUPLICATE}, or takes over if the
   * first failed.
   *
   * <p>After a serialization failure or deadlock (SQLSTATE 40001 or 40P01, also as a cause), the
   * transaction is retried and the handler is called again, up to ten attempts in total. Whatever
   * is thrown here, the message counts as never seen, with two exceptions: if the connection broke
   * during the commit, the outcome is unknown, and if the handler has run an SQL statement that
   * commits, the committed changes stay.
   *
   * @param dataSource provides a connection for each attempt, which is returned with its original
   *     auto-commit mode
   * @param messageId the record's header {@code id}
   * @param handler called on this thread, only for the first time
   * @return the outcome, which is already committed. Acknowledge the message only after this method
   *     has returned
   * @throws X what the handler threw
   * @throws AbortedTransactionException if a statement of the handler failed and the handler still
   *     returned normally
   * @throws EndedTransactionException if the handler tried to end the transaction, or has done so
   *     by a statement
   * @throws MissingSchemaException if the migrations have not been run
   * @throws SQLException if there is no connection, or the server refuses
   */
  public <X extends Exception> InboxOutcome apply(
      DataSource dataSource, UUID messageId, InboxHandler<X> handler) throws SQLException, X {
    requireNonNull(dataSource, "dataSource");
    requireNonNull(handler, "handler");
    requireNonNull(messageId, "messageId");
    return Transactions.repeated(dataSource, connection -> apply(connection, messageId, handler));
  }

  private String describe(UUID messageId) {
    requireNonNull(messageId, "messageId");
    return "message [%s] for consumer [%s]".formatted(messageId, consumer);
  }

  private String describe(List<UUID> ids) {
    return "%d messages for consumer [%s]".formatted(ids.size(), consumer);
  }
}
