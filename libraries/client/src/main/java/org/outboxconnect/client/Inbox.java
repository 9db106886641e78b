package org.outboxconnect.client;

import static java.util.Objects.requireNonNull;

import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.FollowUps;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.client.internal.InboxTable.Recorded;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.client.internal.ReplayCopies;
import org.outboxconnect.client.internal.StandardBackend;
import org.outboxconnect.client.internal.Text;
import org.outboxconnect.client.internal.Transactions;
import org.outboxconnect.client.internal.jdbc.InboxRecorder;
import org.outboxconnect.contract.internal.HeaderNames;

/**
 * Records which messages a consumer has applied, in the transaction that applies them, so that a
 * message that is delivered twice takes effect once.
 *
 * <p>An inbox is thread-safe, but a {@link Connection} is not. The inbox uses a connection that you
 * pass only on the calling thread, and never keeps, commits or closes it.
 *
 * <p>On databases other than PostgreSQL, three failures roll the whole transaction back: a failure
 * to record a message, a deadlock, and a failed append to the outbox. The transaction is rolled
 * back even if your handler catches the exception.
 *
 * <p>{@link #apply(DataSource, UUID, InboxHandler)} opens a transaction, records the message, calls
 * the handler and commits. {@link #apply(Connection, UUID, InboxHandler)} and {@link #applyAll}
 * record and call the handler in the caller's transaction. {@link #record} and {@link #recordAll}
 * only record, so the caller also writes the message's effect, that is, the changes that the
 * message causes.
 *
 * <p>On PostgreSQL, {@link #record} and {@code apply} need only the table {@code inbox}, with the
 * primary key {@code (consumer, message_id)}. The methods that take a list of IDs also need the
 * objects that the inbox migrations create.
 *
 * <p>If the table {@code inbox} cannot detect duplicates, for example because its primary key is
 * missing, every call throws {@link OutboxException} and the caller must roll back. The inbox
 * checks the table on first use, and again every second on PostgreSQL, or every ten seconds on
 * other databases. On PostgreSQL, it also checks the table's indexes before it reports a message as
 * a duplicate. A unique index on columns that you added is accepted.
 *
 * <p>If {@code synchronous_commit} is off, every call turns it on for the rest of the transaction,
 * so that the message can be acknowledged as soon as the commit returns. Other values of that
 * setting stay unchanged.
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

  /** Records the entries in the caller's transaction. */
  List<Recorded> insert(Connection connection, List<InboxEntry> entries, String what)
      throws SQLException {
    return recorder(connection).on(connection, what).record(entries);
  }

  private List<InboxOutcome> insertIds(Connection connection, List<UUID> ids, String what)
      throws SQLException {
    return insert(connection, ids.stream().map(InboxEntry::unique).toList(), what).stream()
        .map(each -> each.isNew() ? InboxOutcome.FIRST_TIME : InboxOutcome.DUPLICATE)
        .toList();
  }

  /**
   * Returns the inbox of one consumer. Consumers with different names each apply a message once.
   *
   * @param consumer the consumer's name, of at most 200 characters. It must stay the same across
   *     restarts, and be the same in all instances of the consumer
   * @throws IllegalArgumentException if the name is blank, begins or ends with whitespace, is too
   *     long or can't be stored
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
   * @param schema the schema in which the inbox migrations ran. Its name must consist of 1 to 63
   *     ASCII letters, digits, _ or -
   * @throws IllegalArgumentException if the schema's name does not have that form
   */
  public Inbox inSchema(String schema) {
    return new Inbox(consumer, InboxSchema.named(schema));
  }

  /**
   * Returns the message ID of a Kafka record, which you then pass to {@link #record} or {@code
   * apply}. That is normally the event's ID.
   *
   * <p>The exception is a record from a replay. In a replay, an operator publishes past events
   * again, and can name a consumer that is to apply them a second time. If the replay names this
   * consumer, the result is a new ID, which is derived from the event's ID and the replay's ID. The
   * inbox has not recorded that ID before, so the consumer applies the event exactly once more,
   * however often the replayed record is delivered. If the replay names another consumer, the
   * result is an ID that every inbox reports as a duplicate.
   *
   * @param eventId the event's ID, which is the UUID in the record's header {@code eventId}
   * @param headers the record's headers; only {@code outboxReplayId} and {@code outboxReplayFor}
   *     are read
   */
  public UUID idFor(UUID eventId, Map<String, String> headers) {
    requireNonNull(eventId, "eventId");
    String target = headers.get(HeaderNames.REPLAY_FOR);
    if (target != null && !target.equals(consumer)) {
      return InboxEntry.FOR_ANOTHER;
    }
    String replay = headers.get(HeaderNames.REPLAY_ID);
    return target == null || replay == null
        ? eventId
        : MessageIds.of("replay " + replay, eventId.toString());
  }

  /**
   * Like {@link #idFor(UUID, Map)}, but returns different IDs for records that share an event ID
   * and differ in their key or event type, as those do that Kafka Streams derives from one event.
   * The inbox does not recognize an event that it has recorded under the other method's ID.
   *
   * @param key the record's key, or null if it has none
   * @param headers the record's headers; only {@code eventType} and those of a replay are read
   */
  public UUID idFor(UUID eventId, byte @Nullable [] key, Map<String, String> headers) {
    UUID id = idFor(eventId, headers);
    return id.equals(InboxEntry.FOR_ANOTHER)
        ? id
        : RecordIds.ofKeyAndType(id, key, headers.get(HeaderNames.EVENT_TYPE));
  }

  private static IllegalArgumentException badName(String consumer, String problem) {
    return new IllegalArgumentException(
        "Inbox consumer [%s] %s. [Hint: use a short fixed name, for example shipping]"
            .formatted(Text.printable(consumer, MAX_NAME_LENGTH), problem));
  }

  /**
   * Records that this consumer applies the message, in the caller's transaction. If that
   * transaction rolls back, the message counts as never seen.
   *
   * <p>If another transaction has recorded the same message and is still open, this call waits for
   * that transaction to end. If it commits, the outcome is {@link InboxOutcome#DUPLICATE}. If it
   * rolls back, the outcome is {@link InboxOutcome#FIRST_TIME}. At REPEATABLE READ and
   * SERIALIZABLE, PostgreSQL fails the waiting call with SQLSTATE 40001 if the other transaction
   * commits. The caller then retries its transaction.
   *
   * @param connection the connection on which the caller writes the message's effect. It must be
   *     open, with auto-commit off
   * @param messageId normally the UUID in the record's header {@code eventId}; see {@link #idFor}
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
    return insertIds(connection, List.of(messageId), what).get(0);
  }

  /**
   * Records that this consumer applies the messages. This has the same result as calling {@link
   * #record} for each message, but on PostgreSQL it takes only one statement. Two concurrent calls
   * do not deadlock, even if their lists overlap.
   *
   * @param connection the connection on which the caller writes the messages' effects. It must be
   *     open, with auto-commit off
   * @param messageIds the ID of each message, as for {@link #record}; may be empty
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
    return insertIds(connection, ids, what);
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
   * Records the message in the caller's transaction, and applies it unless it is a duplicate.
   * Nothing is committed: the effect and the inbox row become durable when the caller commits.
   *
   * <p>The effect and the inbox row are written inside a savepoint. If this method throws, both are
   * undone and the rest of the transaction is unchanged, unless stated otherwise below. So a caller
   * that swallows the exception and commits has not applied the message, and will get it again.
   *
   * @param connection open connection with auto-commit off
   * @param messageId normally the UUID in the record's header {@code eventId}; see {@link #idFor}
   * @param handler applies the message, on the calling thread and the given connection. It is not
   *     called for a duplicate
   * @return {@link InboxOutcome#FIRST_TIME} if the handler was called. The caller can then commit
   *     the handler's changes and the inbox row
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
          InboxOutcome outcome = insertIds(connection, List.of(messageId), what).get(0);
          if (outcome == InboxOutcome.FIRST_TIME) {
            HandlerScope.<X>handle(connection, what, guarded -> handler.handle(guarded, messageId));
          }
          return outcome;
        });
  }

  /**
   * Records the messages in the caller's transaction, and applies those that are not duplicates. If
   * one message fails, none is applied. In all other respects, this method behaves like {@link
   * #apply(Connection, UUID, InboxHandler)}.
   *
   * @param messageIds the ID of each message, as for {@link #record}; may be empty
   * @param handler applies the messages in a single call. It is not called if all messages are
   *     duplicates
   * @return an outcome for each ID, as {@link #recordAll} does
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
          List<InboxOutcome> outcomes = insertIds(connection, ids, what);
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
   * Opens a transaction, records the message, applies it unless it is a duplicate, and commits. If
   * two calls apply the same message concurrently, the second call waits for the first. It then
   * returns {@link InboxOutcome#DUPLICATE}, or applies the message itself if the first call has
   * failed. This holds at every isolation level.
   *
   * <p>After a serialization failure or deadlock (SQLSTATE 40001 or 40P01, even as the cause of
   * another exception), the transaction is retried and the handler is called again, up to ten
   * attempts in total. If this method throws, the message counts as never seen, except in two
   * cases. If the connection broke during the commit, the outcome is unknown. If the handler has
   * run an SQL statement that commits, the committed changes stay.
   *
   * @param dataSource provides a connection for each attempt. The inbox restores the connection's
   *     auto-commit mode before it returns the connection
   * @param messageId normally the UUID in the record's header {@code eventId}; see {@link #idFor}
   * @param handler applies the message, on the calling thread. It is not called for a duplicate
   * @return the outcome, which is already committed. Acknowledge the message only after this method
   *     has returned
   * @throws X what the handler threw
   * @throws AbortedTransactionException if a statement of the handler failed and the handler still
   *     returned normally
   * @throws EndedTransactionException if the handler tried to end the transaction, or has ended it
   *     with an SQL statement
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

  /**
   * Like {@link #apply(DataSource, UUID, InboxHandler)}, but identifies a Kafka record as {@code
   * InboxConsumer} does. Records that share an event ID are duplicates only if they have the same
   * key and event type. A replay for this consumer is applied once more, and can drop the events
   * that the handler writes. It needs the objects that the inbox migrations create.
   *
   * @param eventId the UUID in the record's header {@code eventId}, which the handler gets too
   * @param key the record's key, or null if it has none
   * @param headers the record's headers; only {@code eventType} and those of a replay are read
   */
  public <X extends Exception> InboxOutcome apply(
      DataSource dataSource,
      UUID eventId,
      byte @Nullable [] key,
      Map<String, String> headers,
      InboxHandler<X> handler)
      throws SQLException, X {
    requireNonNull(dataSource, "dataSource");
    requireNonNull(handler, "handler");
    UUID id = idFor(eventId, headers);
    if (id.equals(InboxEntry.FOR_ANOTHER)) {
      return InboxOutcome.DUPLICATE;
    }
    String type = headers.get(HeaderNames.EVENT_TYPE);
    List<InboxEntry> entries =
        Stream.of(id, eventId).distinct().map(each -> InboxEntry.of(each, key, type)).toList();
    InboxRecords.Handler<X> ifNew =
        (guarded, recorded) -> {
          if (recorded.get(0).isNew()) {
            boolean drops =
                !recorded.get(entries.size() - 1).isNew()
                    && ReplayCopies.asksToDrop(consumer, headers);
            handle(guarded, eventId, drops, handler);
          }
        };
    List<Recorded> recorded =
        Transactions.repeated(
            dataSource, connection -> new InboxRecords(this).apply(connection, entries, ifNew));
    return recorded.get(0).isNew() ? InboxOutcome.FIRST_TIME : InboxOutcome.DUPLICATE;
  }

  private <X extends Exception> void handle(
      Connection guarded, UUID eventId, boolean dropsFollowUps, InboxHandler<X> handler)
      throws SQLException, X {
    if (!dropsFollowUps) {
      handler.handle(guarded, eventId);
      return;
    }
    FollowUps.startDropping();
    try {
      handler.handle(guarded, eventId);
    } finally {
      System.getLogger(Inbox.class.getName())
          .log(
              Level.INFO,
              "Dropped {0} follow-up events of the replayed {1}",
              FollowUps.stopDropping(),
              describe(eventId));
    }
  }

  private String describe(UUID messageId) {
    requireNonNull(messageId, "messageId");
    return "message [" + messageId + "] for consumer [" + consumer + "]";
  }

  String describe(List<?> ids) {
    return ids.size() + " messages for consumer [" + consumer + "]";
  }
}
