package org.outboxconnect.spring.internal.publish;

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
import java.util.regex.Pattern;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.spring.ReactiveOutbox;
import org.springframework.dao.InvalidDataAccessResourceUsageException;
import org.springframework.r2dbc.connection.ConnectionFactoryUtils;
import org.springframework.transaction.NoTransactionException;
import org.springframework.transaction.reactive.TransactionSynchronization;
import org.springframework.transaction.reactive.TransactionSynchronizationManager;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** Writes events on the connection of the subscriber's R2DBC transaction. */
final class R2dbcOutbox implements ReactiveOutbox {

  private static final Pattern PARAMETER = Pattern.compile("\\?(?=::\\w+\\[])");

  private final ConnectionFactory connections;
  private final Events converter;
  private final OutboxWriter writer;
  private final boolean uploads;
  private final BiConsumer<String, String> committed;

  R2dbcOutbox(
      ConnectionFactory connections,
      Events converter,
      boolean uploads,
      BiConsumer<String, String> committed) {
    this.connections = connections;
    this.converter = converter;
    this.writer = converter.writer();
    this.uploads = uploads;
    this.committed = committed;
  }

  @Override
  public Mono<List<UUID>> publishAll(Collection<?> events) {
    String database = connections.getMetadata().getName();
    if (database.matches("(?i).*(mysql|mariadb|h2).*")) {
      return Mono.error(
          new IllegalStateException(
              "ReactiveOutbox needs PostgreSQL, and the database is %s. [Hint: publish with Outbox in a JDBC transaction]"
                  .formatted(database)));
    }
    return TransactionSynchronizationManager.forCurrentTransaction()
        .onErrorMap(NoTransactionException.class, none -> Events.noTransaction())
        .filter(
            transaction ->
                transaction.isSynchronizationActive() && transaction.hasResource(connections))
        .flatMap(
            transaction ->
                ConnectionFactoryUtils.getConnection(connections)
                    // Require an open transaction. Unlike in JDBC, isAutoCommit() reports whether
                    // the server has one open.
                    .filter(connection -> !connection.isAutoCommit())
                    .flatMap(connection -> write(transaction, connection, converter.of(events))))
        .switchIfEmpty(Mono.error(Events::noTransaction));
  }

  private Mono<List<UUID>> write(
      TransactionSynchronizationManager transaction,
      Connection connection,
      List<OutboxEvent> batch) {
    List<Committed> reports = Committed.of(batch, committed);
    transaction.registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public Mono<Void> afterCommit() {
            return Mono.fromRunnable(() -> reports.forEach(Committed::run));
          }
        });
    return Flux.deferContextual(
            context -> {
              // Build the commands in the scope of the subscriber's observation, because the writer
              // reads the trace context from the thread.
              Supplier<List<OutboxWriter.Command>> commands = () -> writer.commands(batch);
              Optional<Observation> observation = context.getOrEmpty("micrometer.observation");
              return Flux.fromIterable(
                  observation.map(current -> current.scoped(commands)).orElseGet(commands));
            })
        // An upload to the payload store must not block the driver's event loop.
        .subscribeOn(uploads ? Schedulers.boundedElastic() : Schedulers.immediate())
        .concatMap(
            command ->
                Flux.from(statement(connection, command).execute())
                    .concatMap(Result::getRowsUpdated))
        .onErrorMap(R2dbcException.class, R2dbcOutbox::translate)
        .then(Mono.just(Events.ids(batch)));
  }

  private static RuntimeException translate(R2dbcException failure) {
    boolean isMissing = String.valueOf(failure.getSqlState()).matches("42883|3F000");
    return isMissing
        ? new InvalidDataAccessResourceUsageException(
            "Cannot publish: the database has no outbox at the name that the writer uses. [Hint: look for the starter's warning at the start; run outboxctl install, or correct outbox.migrations.schema or outbox.table]",
            failure)
        : ConnectionFactoryUtils.convertR2dbcException("Outbox", null, failure);
  }

  private static Statement statement(Connection connection, OutboxWriter.Command command) {
    AtomicInteger number = new AtomicInteger();
    Statement statement =
        connection.createStatement(
            PARAMETER.matcher(command.sql()).replaceAll(match -> "\\$" + number.incrementAndGet()));
    for (int i = 0; i < command.parameters().size(); i++) {
      statement.bind(i, command.parameters().get(i));
    }
    return statement;
  }
}
