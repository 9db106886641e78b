package org.outboxconnect.client.examples;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.pgclient.PgConnectOptions;
import io.vertx.pgclient.PgConnection;
import io.vertx.sqlclient.SqlConnection;
import io.vertx.sqlclient.Tuple;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSession;
import org.apache.ibatis.session.SqlSessionFactory;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.apache.ibatis.transaction.jdbc.JdbcTransactionFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.client.OutboxDatabase;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;

/** The rows for MyBatis and Vert.x in docs/guides/frameworks.md. */
@Tag("extended")
class OtherDriversIT {

  @RegisterExtension static final OutboxDatabase database = OutboxDatabase.named("other_drivers");

  private OutboxWriter outbox =
      OutboxWriter.builder().mode(OutboxMode.RETAINED).lockAggregates(true).build();

  @BeforeEach
  void forget() throws SQLException {
    database.execute("SET outbox.marking = on; TRUNCATE outbox");
  }

  @Test
  void should_roll_back_with_mybatis_only_when_that_is_forced() throws SQLException {
    SqlSessionFactory sessions =
        new SqlSessionFactoryBuilder()
            .build(
                new Configuration(
                    new Environment("test", new JdbcTransactionFactory(), database.dataSource())));

    for (boolean isForced : List.of(true, false)) {
      try (SqlSession session = sessions.openSession()) {
        outbox.append(
            session.getConnection(), OutboxEvent.of("order", "forced " + isForced, "Placed", "{}"));
        session.rollback(isForced);
      }
    }

    assertThat(database.query("SELECT aggregate_id FROM outbox")).containsExactly("forced false");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_append_with_the_commands_through_vertx(boolean isOneTable) throws Exception {
    if (isOneTable) { // no slot carries this table, so its row stays
      database.execute(
          "CREATE TABLE plain (LIKE outbox INCLUDING DEFAULTS); ALTER TABLE plain DROP position");
      outbox = OutboxWriter.builder().oneTable().table("plain").build();
    }
    database.execute("DROP USER IF EXISTS vertx");
    // Its SCRAM library refuses the server's cheap password hashes.
    database.execute("SET scram_iterations = 4096; CREATE USER vertx SUPERUSER PASSWORD 'vertx'");
    OutboxEvent event = OutboxEvent.of("order", "o-42", "Placed", "{}");
    Vertx vertx = Vertx.vertx();
    try {
      PgConnectOptions options =
          new PgConnectOptions()
              .setHost(database.server().host())
              .setPort(database.server().port())
              .setDatabase("other_drivers")
              .setUser("vertx")
              .setPassword("vertx");
      PgConnection.connect(vertx, options)
          .compose(connection ->
              connection
                  .begin()
                  .compose(transaction ->
                      append(connection, event).compose(done -> transaction.commit())))
          .toCompletionStage()
          .toCompletableFuture()
          .get();
    } finally {
      vertx.close().toCompletionStage().toCompletableFuture().get();
    }

    assertThat(database.query("SELECT id FROM " + (isOneTable ? "plain" : "outbox")))
        .containsExactly(event.id().toString());
  }

  // sample: vertx
  Future<?> append(SqlConnection transaction, OutboxEvent event) {
    Future<?> done = Future.succeededFuture();
    for (OutboxWriter.Command command : outbox.commands(List.of(event))) {
      AtomicInteger number = new AtomicInteger();
      String sql =
          Pattern.compile("\\?(?=::)")
              .matcher(command.sql())
              .replaceAll(mark -> "\\$" + number.incrementAndGet());
      done =
          done.compose(
              previous -> transaction.preparedQuery(sql).execute(Tuple.from(command.parameters())));
    }
    return done;
  }
  // sample: end
}
