package org.outboxconnect.spring.internal.publish;

import static java.util.Objects.requireNonNull;

import io.micrometer.observation.Observation;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.R2dbcException;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.spring.ReactiveOutbox;
import org.springframework.dao.InvalidDataAccessResourceUsageException;
import org.springframework.r2dbc.connection.ConnectionFactoryUtils;
import org.springframework.r2dbc.connection.ConnectionHolder;
import org.springframework.transaction.IllegalTransactionStateException;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Writes events on the connection of the subscriber's R2DBC transaction. */
final class R2dbcOutbox implements ReactiveOutbox {

  private static final Pattern PARAMETER = Pattern.compile("\\?(?=::\\w+\\[])");

  private static final String TRANSACTION_ID = "SELECT pg_catalog.pg_current_xact_id()::text";
  private static final String ENDED = "outbox_transaction_has_ended";

  /**
   * An SQL expression that makes a statement fail unless it runs in the expected transaction; see
   * {@link #run}. The expected transaction's ID is bound as an additional, last parameter.
   *
   * <p>The expression takes the place of {@code $1} in each statement that writes events. In the
   * expected transaction, the expression returns {@code $1}. In any other transaction, it raises an
   * error by casting a string that is not a valid array to {@code text[]}.
   *
   * <p>That string must not be a constant, because the planner could evaluate the cast of a
   * constant while it builds a generic plan. The statement would then fail in the expected
   * transaction too. The string therefore includes the parameter with the transaction ID.
   */
  private static final String FIRST_PARAMETER =
      "(CASE WHEN pg_catalog.pg_current_xact_id_if_assigned()::text = $%1$d THEN $1::text[] ELSE ('"
          + ENDED
          + " ' || $%1$d)::text[] END)";

  private final ConnectionFactory connections;
  private final Events converter;
  private final OutboxWriter writer;
  private final OutsideSends outside;
  private final boolean uploads;
  private final BiConsumer<String, String> committed;

  R2dbcOutbox(
      ConnectionFactory connections,
      Events converter,
      OutsideSends outside,
      boolean uploads,
      BiConsumer<String, String> committed) {
    this.connections = connections;
    this.converter = converter;
    this.writer = converter.writer();
    this.outside = outside;
    this.uploads = uploads;
    this.committed = committed;
  }

  @Override
  public Mono<List<UUID>> publishAll(Collection<?> events) {
    String database = connections.getMetadata().getName();
    if (!supports(database)) {
      return Mono.error(
          new IllegalStateException(
              "ReactiveOutbox needs PostgreSQL, and the database is %s. [Hint: publish with Outbox in a JDBC transaction]"
                  .formatted(database)));
    }
    Optional<ListenerCall> calling = Optional.ofNullable(ListenerCall.current());
    Mono<List<UUID>> ofListener =
        Mono.deferContextual(context ->
                Mono.justOrEmpty(
                    context.<ListenerCall>getOrEmpty(ListenerCall.class).or(() -> calling)))
            .flatMap(call -> handOver(call, converter.of(events)));
    return publishInTransaction(events, ofListener)
        .switchIfEmpty(Mono.error(Events::noTransaction));
  }

  private Mono<List<UUID>> publishInTransaction(Collection<?> events, Mono<List<UUID>> ifNone) {
    return TransactionSynchronizationManager.forCurrentTransaction()
        .flatMap(transaction -> publishIn(transaction, events))
        .onErrorResume(NoTransactionException.class, none -> ifNone);
  }

  /** Stores a listener's events in the transaction that has caused its call, or else separately. */
  private Mono<List<UUID>> handOver(ListenerCall call, List<OutboxEvent> batch) {
    Mono<?> write =
        publishInTransaction(batch, Mono.empty()).switchIfEmpty(publishOnNewConnection(batch));
    return call.store(write).thenReturn(Events.ids(batch));
  }

  /** Completes without a value if the transaction is not open, and has not committed either. */
  private Mono<List<UUID>> publishIn(
      TransactionSynchronizationManager transaction, Collection<?> events) {
    if (!(transaction.getResource(connections) instanceof ConnectionHolder holder)) {
      return Mono.empty();
    } else if (GuardedConnection.isAfterCommit(holder.getConnection())) {
      // Reuse the connection, because callbacks that wait for a second one can exhaust the pool.
      return writeAlone(holder.getConnection(), converter.of(events));
    } else if (!transaction.isSynchronizationActive()) {
      return Mono.empty();
    }
    return ConnectionFactoryUtils.getConnection(connections)
        // Require an open transaction. Unlike JDBC's getAutoCommit(), isAutoCommit() shows the
        // server's state: it is false only while the server has a transaction open.
        .filter(connection -> !connection.isAutoCommit())
        .flatMap(connection -> write(transaction, connection, converter.of(events)));
  }

  private Mono<List<UUID>> publishOnNewConnection(List<OutboxEvent> batch) {
    return Mono.usingWhen(
        Mono.defer(() -> Mono.from(connections.create())),
        connection -> writeAlone(connection, batch),
        Connection::close);
  }

  /** Writes and commits the events of a transaction that has ended. */
  private Mono<List<UUID>> writeAlone(Connection connection, List<OutboxEvent> batch) {
    outside.admitReactive(batch);
    return commandsOf(writer.withoutLocks((type, id) -> true), batch)
        .flatMapIterable(commands -> commands)
        .concatMap(command -> statement(connection, command, "$1").execute())
        .concatMap(Result::getRowsUpdated)
        .then(Mono.defer(() -> Mono.from(connection.commitTransaction())))
        .onErrorMap(R2dbcException.class, R2dbcOutbox::translate)
        .doOnSuccess(none -> Committed.of(batch, committed).forEach(Committed::run))
        .thenReturn(Events.ids(batch));
  }

  /** Whether a connection factory with this name in its metadata may lead to PostgreSQL. */
  static boolean supports(String database) {
    return !database.matches("(?i).*(mysql|mariadb|h2|oracle|sql server).*");
  }

  private Mono<List<UUID>> write(
      TransactionSynchronizationManager transaction,
      Connection connection,
      List<OutboxEvent> batch) {
    if (!GuardedConnection.guards(connection)) {
      return Mono.error(
          new IllegalTransactionStateException(
              "Cannot publish, because the starter does not know this transaction's manager, so a cancellation could commit a change without its event. [Hint: begin the transaction with an R2dbcTransactionManager bean, such as the one of Spring Boot]"));
    }
    List<Committed> reports = Committed.of(batch, committed);
    transaction.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public Mono<Void> afterCommit() {
            return Mono.fromRunnable(() -> reports.forEach(Committed::run));
          }
        });
    return commandsOf(writer, batch)
        .flatMapMany(commands -> run(connection, commands))
        .onErrorMap(R2dbcException.class, R2dbcOutbox::translate)
        .then(Mono.just(Events.ids(batch)));
  }

  private Mono<List<OutboxWriter.Command>> commandsOf(
      OutboxWriter chosen, List<OutboxEvent> batch) {
    return Flux.deferContextual(
            context -> {
              // Make the subscriber's Micrometer observation current while the writer builds its
              // SQL commands, because the writer reads the trace context from the current thread.
              Supplier<List<OutboxWriter.Command>> commands = () -> chosen.commands(batch);
              Optional<Observation> observation = context.getOrEmpty("micrometer.observation");
              return Flux.fromIterable(
                  observation.map(current -> current.scoped(commands)).orElseGet(commands));
            })
        // If the writer keeps large payloads in an external store, building the commands can upload
        // a payload. Build them on another thread in that case, so that the upload does not block
        // the driver's event loop.
        .subscribeOn(uploads ? Schedulers.boundedElastic() : Schedulers.immediate())
        .collectList();
  }

  /**
   * Runs the writer's SQL commands, but only in the transaction that the server has open now. This
   * method reads the ID of that transaction first, and each command checks the ID.
   *
   * <p>{@link GuardedConnection} only knows of a rollback by the transaction manager. The check of
   * the ID also covers a transaction that has ended in another way, such as by a ROLLBACK in SQL. A
   * command would otherwise commit its event without the application's other changes.
   */
  private static Flux<Long> run(Connection connection, List<OutboxWriter.Command> commands) {
    if (commands.isEmpty()) {
      return Flux.empty();
    }
    return Flux.from(connection.createStatement(TRANSACTION_ID).execute())
        .concatMap(result -> result.map(row -> requireNonNull(row.get(0, String.class))))
        .single()
        .flatMapMany(transaction ->
            Flux.fromIterable(commands)
                .concatMap(command -> checked(connection, command, transaction).execute())
                .concatMap(Result::getRowsUpdated));
  }

  private static RuntimeException translate(R2dbcException failure) {
    if (String.valueOf(failure.getMessage()).contains(ENDED)) {
      return new IllegalTransactionStateException(
          "Cannot publish, because the server has no transaction open, or another one than before. [Hint: a cancellation may have rolled it back; see docs/guides/reactive.md#cancellation]");
    }
    boolean isMissing = String.valueOf(failure.getSqlState()).matches("42883|3F000");
    return isMissing
        ? new InvalidDataAccessResourceUsageException(
            "Cannot publish: the database has no outbox at the name that the writer uses. [Hint: look for the starter's warning at the start; run outboxctl install, or correct outbox.migrations.schema or outbox.table]",
            failure)
        : ConnectionFactoryUtils.convertR2dbcException("Outbox", null, failure);
  }

  private static Statement checked(
      Connection connection, OutboxWriter.Command command, String transaction) {
    int last = command.parameters().size() + 1;
    return statement(connection, command, FIRST_PARAMETER.formatted(last))
        .bind(last - 1, transaction);
  }

  private static Statement statement(
      Connection connection, OutboxWriter.Command command, String firstParameter) {
    AtomicInteger number = new AtomicInteger();
    String sql =
        PARAMETER
            .matcher(command.sql())
            .replaceAll(match ->
                Matcher.quoteReplacement(
                    number.incrementAndGet() == 1 ? firstParameter : "$" + number.get()));
    Statement statement = connection.createStatement(sql);
    for (int i = 0; i < command.parameters().size(); i++) {
      statement.bind(i, command.parameters().get(i));
    }
    return statement;
  }
}
