package org.outboxconnect.client;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.FollowUps;
import org.outboxconnect.client.internal.PayloadReference;
import org.outboxconnect.client.internal.StandardBackend;
import org.outboxconnect.client.internal.event.TopicPattern;
import org.outboxconnect.client.internal.jdbc.SlotCheck;
import org.outboxconnect.client.internal.jdbc.TableName;
import org.outboxconnect.client.internal.tracing.TraceSource;
import org.outboxconnect.contract.internal.ExplicitTopics;

/**
 * Appends events to the outbox inside the caller's transaction. The events are published if, and
 * only if, that transaction commits. {@link OutboxMode} says how the events are written; the
 * default is {@link OutboxMode#TRANSIENT}.
 *
 * <p>A writer is immutable and thread-safe, but a {@link Connection} is not. The writer uses a
 * connection only on the calling thread, and never keeps, commits or closes it.
 *
 * <p>On PostgreSQL, the writer calls the write functions of a full installation. For a database
 * that has only an outbox table, use {@link Builder#oneTable()}.
 *
 * <p>The writer also supports MySQL, MariaDB and the other databases that have an {@link
 * org.outboxconnect.sql.SqlDialect}. It detects the database from the connection. In those
 * databases, each event stays in the outbox table until a cleanup deletes it, and <b>a failed
 * insert rolls the transaction back</b>. The writer performs that rollback itself, because the
 * database would undo only the failed statement. Do not continue after a failed insert or a
 * deadlock. Your next statement would begin a new transaction, which lacks your earlier changes.
 *
 * <p>Delivery is at least once: consumers must expect duplicates and detect them by {@link
 * OutboxEvent#id()}, for example with {@link Inbox}.
 *
 * <p>On PostgreSQL, a writer uses one SQL statement for single events and another for lists. The
 * driver pgjdbc prepares each statement on the server from its fifth use, and sends {@code BEGIN}
 * and savepoints in the same packet as the statement. Other drivers work too, but report less about
 * an error.
 *
 * <p>Append events before the commit. A callback that runs after the commit has no transaction to
 * join, so an event that it appends is either lost or committed separately.
 *
 * <p>If a span of OpenTelemetry's API or Java agent is current on the calling thread, the writer
 * adds its trace context to each event. The context consists of the headers {@code traceparent},
 * {@code tracestate} and {@code baggage}. An event that already has one of these headers is left
 * unchanged. See {@link Builder#traceContext}.
 */
public final class OutboxWriter {

  private final @Nullable PayloadSerializer serializer;
  private final EventRules rules;
  private final TraceSource traceSource;
  private final PayloadRules payloads;
  private final WriteStatements statements;
  private final PayloadRules textPayloads;
  private final SqlWrites inserts;
  private final BiPredicate<Connection, List<OutboxEvent>> diversion;

  private OutboxWriter(Builder builder) {
    serializer = builder.serializer;
    rules = new EventRules(builder.topicPattern, builder.explicitTopics, builder.isOneTable);
    traceSource = builder.traceSource == null ? TraceSource.openTelemetry() : builder.traceSource;
    payloads =
        new PayloadRules(
            builder.maxPayloadBytes, builder.topicPattern, builder.large, true, Integer.MAX_VALUE);
    PostgresWrites writes =
        builder.isOneTable
            ? new OneTableWrites(builder.table, builder.slots, builder.mode)
            : new FunctionWrites(builder.table.function(builder.mode.functionSuffix()));
    statements = new WriteStatements(writes, builder.locksAggregates);
    inserts = new SqlWrites(builder.table, builder.locksAggregates, builder.isOneTable);
    textPayloads = payloads.forText(Integer.MAX_VALUE);
    diversion = (connection, events) -> false;
  }

  private OutboxWriter(
      OutboxWriter other,
      WriteStatements statements,
      BiPredicate<Connection, List<OutboxEvent>> diversion) {
    serializer = other.serializer;
    rules = other.rules;
    traceSource = other.traceSource;
    payloads = other.payloads;
    inserts = other.inserts;
    textPayloads = other.textPayloads;
    this.statements = statements;
    this.diversion = diversion;
  }

  /** Whether {@link Builder#lockAggregates} is on. */
  public boolean locksAggregates() {
    return statements.locksAggregates();
  }

  /**
   * Returns a copy of this writer that does not lock the aggregates which the caller has already
   * locked. With {@link Builder#lockAggregates}, a writer takes a PostgreSQL advisory lock for each
   * aggregate.
   *
   * <p>Use the copy in an inner transaction, while an outer transaction of the same caller holds
   * such locks. If the inner transaction tried to take one of those locks, it would wait forever.
   *
   * @param isHeld a predicate that receives an aggregate's type and ID, and returns true if the
   *     caller already holds that aggregate's lock
   */
  public OutboxWriter withoutLocks(BiPredicate<String, String> isHeld) {
    return new OutboxWriter(
        this, statements.withoutLocks(requireNonNull(isHeld, "isHeld")), diversion);
  }

  /**
   * Returns a copy of this writer that first offers the events of each append to a transaction
   * framework. Only the framework knows whether the connection's transaction has already ended.
   *
   * @param diversion returns true if it has stored the events itself, so that the writer has
   *     nothing left to do. It replaces any earlier diversion
   */
  public OutboxWriter divertedBy(BiPredicate<Connection, List<OutboxEvent>> diversion) {
    return new OutboxWriter(this, statements, requireNonNull(diversion, "diversion"));
  }

  /**
   * Returns a builder whose defaults are the mode {@link OutboxMode#TRANSIENT} and the table {@code
   * outbox} on the search path.
   */
  public static Builder builder() {
    return new Builder();
  }

  /** Starts an event that uses this writer's {@link Builder#serializer} and topic pattern. */
  public OutboxEvent.Builder event() {
    return new OutboxEvent.Builder(serializer, payloads.topics());
  }

  /**
   * Appends one event; see {@link #appendAll}.
   *
   * @param connection open connection with auto-commit off
   * @param event event to append
   */
  public void append(Connection connection, OutboxEvent event) throws SQLException {
    appendAll(connection, List.of(requireNonNull(event, "event")));
  }

  /**
   * Appends events in the order of the list, all in one round trip. If a transaction makes several
   * calls, the events of an earlier call come before those of a later call.
   *
   * @param connection open connection with auto-commit off
   * @param events the events to append, in which no ID may occur twice. Nothing happens if the list
   *     is empty
   * @throws UnusableConnectionException if the connection is closed, read-only, in auto-commit mode
   *     or streaming a MySQL result; nothing has been sent
   * @throws InvalidEventException if one of the events can't be delivered; its index is in {@link
   *     OutboxException#eventIndex()}, nothing has been sent, and the transaction can still be used
   * @throws PayloadStoreException if the upload of a large payload fails; nothing has been sent to
   *     the database
   * @throws UnsupportedPayloadException if an event has a binary payload, is a tombstone or names
   *     its own topic, and the outbox does not accept such an event; the caller must roll back
   * @throws AbortedTransactionException if an earlier statement of the transaction failed; the
   *     caller must roll back
   * @throws MissingSchemaException if the migrations have not been run; the caller must roll back
   * @throws DuplicateEventException if the outbox already has an event with the same ID, unless the
   *     event is transient and a CDC relay reads the full installation; the caller must roll back
   * @throws RefusedByTableException if a constraint of the table refuses an event; the caller must
   *     roll back
   * @throws OutboxException if a trigger or rule changes the outbox's rows; the caller must roll
   *     back
   * @throws SQLException if the server refuses for another reason, or can't be reached; the caller
   *     must roll back. The exception has the server's SQLSTATE, and its message contains no values
   *     from the events
   */
  public void appendAll(Connection connection, List<OutboxEvent> events) throws SQLException {
    requireNonNull(connection, "connection");
    // Copy the list, so that the events that are sent are those that were checked, even if another
    // thread changes the list.
    List<OutboxEvent> batch =
        Arrays.asList(requireNonNull(events, "events").toArray(new OutboxEvent[0]));
    if (!batch.isEmpty() && (FollowUps.drop(batch.size()) || diversion.test(connection, batch))) {
      return;
    }
    CallerTransaction.require(connection, describeAppend(batch.size()));
    if (!batch.isEmpty()) {
      Backend backend = Backend.of(connection);
      write(connection, backend, check(backend, batch));
    }
  }

  /** Validates events for a database, and uploads their large payloads. */
  EventColumns check(Backend backend, List<OutboxEvent> events) {
    return columns(events, backend instanceof StandardBackend ? textPayloads : payloads);
  }

  void write(Connection connection, Backend backend, EventColumns events) throws SQLException {
    if (backend instanceof StandardBackend standard) {
      inserts.execute(standard.sql(), events, describeAppend(events.size()));
    } else {
      statements.execute(connection, events, describeAppend(events.size()));
    }
  }

  static String describeAppend(int events) {
    return events == 1 ? "append 1 event" : "append %d events".formatted(events);
  }

  /**
   * Throws if a statement of the transaction has failed. If you catch and ignore SQL errors, call
   * this method right before the commit. The writer's own calls perform the same check.
   *
   * <p>PostgreSQL aborts a transaction when one of its statements fails. With the driver's default
   * settings, pgjdbc's {@code commit()} still returns normally. Without this check, nothing would
   * be stored and no error would be reported.
   *
   * <p>With pgjdbc, the check needs no round trip, even behind the common connection pools. With
   * another driver, it takes one round trip. On databases other than PostgreSQL, it checks only
   * that the connection is open and has auto-commit off.
   *
   * @param connection open connection with auto-commit off
   * @throws AbortedTransactionException if the transaction can only be rolled back
   * @throws UnusableConnectionException if the connection is closed or in auto-commit mode
   * @throws SQLException if the query that checks the transaction fails
   */
  public static void requireCommittable(Connection connection) throws SQLException {
    CallerTransaction.requireCommittable(requireNonNull(connection, "connection"));
  }

  /**
   * Validates events and returns the statements that append them, for a PostgreSQL driver other
   * than JDBC. The caller runs them in order, and must check that a transaction is open. This
   * blocks while large payloads are uploaded.
   *
   * @throws InvalidEventException if one of the events cannot be delivered
   */
  public List<Command> commands(List<OutboxEvent> events) {
    return events.isEmpty()
        ? List.of()
        : statements.commands(columns(List.copyOf(events), payloads));
  }

  /**
   * Validates events and returns their stored form, for a store without SQL. This blocks while
   * large payloads are uploaded.
   *
   * @param maxStoredBytes the largest size of {@link Row#payload} that the store accepts. This
   *     limit applies in addition to {@link Builder#maxPayloadBytes}
   * @throws InvalidEventException if one of the events cannot be delivered
   */
  public List<Row> rows(List<OutboxEvent> events, int maxStoredBytes) {
    return columns(List.copyOf(events), payloads.forText(maxStoredBytes)).rows();
  }

  private EventColumns columns(List<OutboxEvent> events, PayloadRules limits) {
    return EventColumns.of(events, rules, limits, traceSource.current());
  }

  /**
   * One SQL statement.
   *
   * @param sql its text, in which each parameter is a {@code ?} followed by a cast to an array type
   * @param parameters a text array for each parameter
   */
  public record Command(String sql, List<String[]> parameters) {}

  /**
   * A validated event in the form in which a store without SQL keeps it. Its headers include the
   * trace context.
   *
   * @param payload JSON text, which for a binary payload is a Base64 string
   * @param headers a JSON object
   */
  public record Row(
      String id,
      String aggregateType,
      String aggregateId,
      String eventType,
      String payload,
      String headers) {

    /** Returns only the event's ID, so that no content reaches a log. */
    @Override
    public String toString() {
      return "event [%s]".formatted(id);
    }
  }

  /** Collects the settings of a writer. Not thread-safe. */
  public static final class Builder {

    private OutboxMode mode = OutboxMode.TRANSIENT;
    private TableName table = TableName.parse("outbox");
    private TopicPattern topicPattern = TopicPattern.DEFAULT;
    private int maxPayloadBytes = EventRules.DEFAULT_MAX_PAYLOAD_BYTES;
    private @Nullable ExplicitTopics explicitTopics;
    private @Nullable TraceSource traceSource;
    private @Nullable LargePayloads large;
    private @Nullable PayloadSerializer serializer;
    private boolean locksAggregates;
    private boolean isOneTable;
    private SlotCheck slots = SlotCheck.SAME_NAME;

    private Builder() {}

    /**
     * Sets the serializer of {@link OutboxWriter#event()}, for example {@code
     * mapper::writeValueAsString}. The default is Jackson.
     */
    public Builder serializer(PayloadSerializer serializer) {
      this.serializer = requireNonNull(serializer, "serializer");
      return this;
    }

    /**
     * Locks the aggregate of each event until the transaction ends, so that its events are inserted
     * in commit order. It is off by default, and needs PostgreSQL.
     *
     * <p>Every relay of the full installation delivers in commit order without this lock, if the
     * transactions lock a common row at any time. The lock gives that order to replays, audits, the
     * repair of the one-table setup, and transactions that run {@code SET CONSTRAINTS ALL
     * IMMEDIATE}. Locking the aggregate's row before the append has the same effect.
     *
     * <p>It costs one more round trip, and an advisory lock per aggregate. With its default
     * settings, a PostgreSQL server allows 6,400 locks for all sessions together. Transactions that
     * lock aggregates or rows in different orders can deadlock, and must then be retried.
     */
    public Builder lockAggregates(boolean lock) {
      locksAggregates = lock;
      return this;
    }

    /**
     * Writes to a plain PostgreSQL table whose inserts a connector reads from the WAL, instead of
     * calling the write functions of a full installation. A call sends an {@code INSERT} and a
     * {@code DELETE}, or only the {@code INSERT} in mode {@link OutboxMode#RETAINED}. With pgjdbc,
     * that is one round trip. The role needs {@code INSERT}, {@code DELETE} and {@code SELECT
     * (id)}.
     *
     * <p>The writer deletes a row only if a replication slot will carry it. That is a usable {@code
     * pgoutput} slot of this database, which has the name of a publication that lists the table and
     * publishes all its inserts. Otherwise the row stays in the table until {@code
     * schema/one-table/repair.sql} sends it, and the writer logs why. <b>An event that already
     * waits in a slot is lost with that slot.</b>
     *
     * <p>Events that name their own topic are refused with {@link InvalidEventException}.
     *
     * <p>Such a writer cannot write to the outbox table of a full installation. It can write to an
     * adopted table, which is a table of yours with a trigger that forwards each insert to a full
     * installation.
     */
    public Builder oneTable() {
      isOneTable = true;
      return this;
    }

    /**
     * Like {@link #oneTable()}, but relies only on this slot and this publication. Use it if their
     * names differ, or if another reader's slot and publication also include the table.
     *
     * @param slot the connector's {@code slot.name}
     * @param publication the connector's {@code publication.name}
     * @throws IllegalArgumentException if PostgreSQL would not accept a name
     */
    public Builder oneTable(String slot, String publication) {
      slots =
          SlotCheck.of(requireNonNull(slot, "slot"), requireNonNull(publication, "publication"));
      return oneTable();
    }

    /** Sets how events are written. The default is {@link OutboxMode#TRANSIENT}. */
    public Builder mode(OutboxMode mode) {
      this.mode = requireNonNull(mode, "mode");
      return this;
    }

    /**
     * Names the outbox table: {@code table}, found by the connection's search path, or {@code
     * schema.table}. Names are taken exactly as in the catalog, including upper case and
     * whitespace; a part that holds a dot or a quote is written in double quotes as in SQL, for
     * example {@code "my.schema"."my table"}. The default is {@code outbox}.
     *
     * @throws IllegalArgumentException if it isn't such a name, or is too long for PostgreSQL
     */
    public Builder table(String name) {
      table = TableName.parse(requireNonNull(name, "name"));
      return this;
    }

    /**
     * Limits the payload size. For JSON, the limit applies to the UTF-8 bytes of PostgreSQL's jsonb
     * text output, because that text is sent to Kafka. That text can be longer than the JSON that
     * you supplied, since PostgreSQL expands exponents and adds spaces. For a binary payload, the
     * limit applies to its length in bytes. The default is 900,000, which leaves room for key and
     * headers below Kafka's default limit of 1 MiB per record. The table has a limit of its own.
     *
     * @param bytes at least 1
     */
    public Builder maxPayloadBytes(int bytes) {
      if (bytes < 1) {
        throw new IllegalArgumentException(
            "maxPayloadBytes is %d, expected at least 1. [Hint: leave it out for %d]"
                .formatted(bytes, EventRules.DEFAULT_MAX_PAYLOAD_BYTES));
      }
      maxPayloadBytes = bytes;
      return this;
    }

    /**
     * Uploads payloads above {@link #maxPayloadBytes} to the given store, such as S3, and publishes
     * references to them instead. A payload may have up to 64 MiB.
     */
    public Builder payloadStore(PayloadStore store) {
      return payloadStore(store, Integer.MAX_VALUE, PayloadReference.DEFAULT_MAX_BYTES);
    }

    /**
     * Uploads large payloads while they are appended, and publishes references to them. Configure
     * the payload store in the consumers first, because they need it to fetch these payloads. A
     * rollback does not delete what was uploaded.
     *
     * @param thresholdBytes the size above which a payload is uploaded. A payload above {@link
     *     #maxPayloadBytes} is uploaded even if it is below this threshold
     * @param maxBytes the size above which a payload is rejected
     */
    public Builder payloadStore(PayloadStore store, int thresholdBytes, int maxBytes) {
      large = new LargePayloads(store, thresholdBytes, maxBytes);
      return this;
    }

    /**
     * Sets the relay's topic pattern, if it differs from the default, {@code
     * ${aggregate_type}.events}. The writer uses the pattern to check that an aggregate type is not
     * too long. Kafka allows 249 characters for the topic name that results from the pattern, and
     * the outbox table allows 242 for the aggregate type itself. The pattern also determines the
     * topic name that a {@link BinarySerializer} is given.
     *
     * @param pattern a topic name that contains the placeholder {@code ${aggregate_type}} wherever
     *     the aggregate type belongs
     * @throws IllegalArgumentException if it is not such a pattern
     */
    public Builder topicPattern(String pattern) {
      topicPattern = new TopicPattern(requireNonNull(pattern, "pattern"));
      return this;
    }

    /**
     * Makes the writer reject an event that names its own topic, unless that topic is in the given
     * list. Pass the value of the relay's setting {@code explicit.topics}. On PostgreSQL you do not
     * need this method, because the write functions check that list themselves. Other stores would
     * accept an event with an unlisted topic, and the relay would then park it.
     *
     * @throws IllegalArgumentException if an entry is neither a name nor a pattern
     */
    public Builder explicitTopics(List<String> topics) {
      explicitTopics = new ExplicitTopics(topics);
      return this;
    }

    /**
     * Takes the trace context from a supplier instead of OpenTelemetry. The supplier is called once
     * per call of the writer, on the calling thread, before anything is sent.
     *
     * <p>The supplied values are added to the headers of each event, unless the caller has already
     * set {@code traceparent}, {@code tracestate} or {@code baggage} on that event, in any letter
     * case.
     *
     * <p>The supplier cannot make an event fail. If it supplies no valid {@code traceparent},
     * nothing is added. A {@code tracestate} or {@code baggage} is omitted if it is invalid, or if
     * the event's other headers leave no room for it. If the supplier throws, the exception is only
     * logged. Each writer logs at most one warning about these problems, and that warning contains
     * none of the supplied values.
     *
     * @param supplier gives {@code traceparent}, {@code tracestate} and {@code baggage} as W3C
     *     defines them; an empty map when there is no context
     */
    public Builder traceContext(Supplier<? extends Map<String, String>> supplier) {
      traceSource = new TraceSource(requireNonNull(supplier, "supplier"));
      return this;
    }

    /** Adds no trace context to any event, also when OpenTelemetry is on the class path. */
    public Builder withoutTraceContext() {
      traceSource = TraceSource.off();
      return this;
    }

    /** Builds the writer. */
    public OutboxWriter build() {
      return new OutboxWriter(this);
    }
  }
}
