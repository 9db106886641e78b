package org.outboxconnect.spring.it.differential;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.outboxconnect.spring.it.differential.Application.Access;
import org.outboxconnect.spring.it.differential.Application.Mode;
import org.outboxconnect.spring.it.differential.Application.Outcome;
import org.outboxconnect.spring.it.differential.Application.Pool;
import org.outboxconnect.spring.it.differential.Application.Setup;
import org.outboxconnect.spring.it.differential.Application.Shard;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.testing.RequiredTool;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.DefaultTransactionDefinition;

/**
 * Runs each scenario without the starter, with it idle, while publishing, while sending with a
 * template, and in a listener. Rows, exceptions, settings and borrowed connections must be the
 * same, except for the list in {@link #intended}, which the Spring Boot guide states.
 */
@Tag("extended")
class UnchangedTransactionsIT {

  private static final String SCENARIOS =
      "snapshot empty commit unchecked checked rollbackFor noRollbackFor rollbackOnly readUncommitted"
          + " readCommitted repeatableRead serializable timeout expired readOnly duplicateKey"
          + " caughtError ddl setTransaction lockTable failingCallback shard stricterMethod"
          + " stricterTemplate stricterRepository stricterCaught shardInService"
          + " shardAfterEvent repeatableSnapshot";
  private static final String REFUSED = "IllegalTransactionStateException";

  private record Case(String scenario, Propagation inner, boolean innerFails) {}

  private record Result(List<String> rows, String exception) {}

  /** Null if the mode must make no difference. */
  private static Result intended(Setup setup, String scenario, Mode mode, Outcome without) {
    boolean postgres = setup.isPostgres();
    boolean routes = setup.pool() == Pool.LAZY_ROUTING;
    return switch ((mode == Mode.SENDING ? Mode.PUBLISHING : mode) + " " + scenario) {
      case "PUBLISHING readOnly" -> failure("UnusableConnectionException|" + REFUSED);
      case "PUBLISHING caughtError", "LISTENER caughtError" ->
          postgres ? failure("AbortedTransactionException|JpaSystemException") : null;
      case "PUBLISHING ddl" ->
          postgres ? null : new Result(List.of("a"), "UnexpectedRollbackException");
      case "LISTENER ddl" ->
          postgres ? null : new Result(List.of("a"), "EndedTransactionException");
      case "LISTENER checked" -> failure("IOException");
      case "LISTENER rollbackOnly" -> failure("UnexpectedRollbackException");
      case "LISTENER noRollbackFor", "LISTENER failingCallback" -> new Result(without.rows(), "");
      case "LISTENER stricterMethod",
          "LISTENER stricterTemplate",
          "LISTENER stricterRepository",
          "LISTENER stricterCaught" ->
          failure(REFUSED);
      case "LISTENER shard",
          "LISTENER shardInService",
          "LISTENER shardAfterEvent",
          "PUBLISHING shardAfterEvent" ->
          routes ? failure(REFUSED) : null;
      case "LISTENER lockTable" -> postgres ? failure(REFUSED) : null;
      case "LISTENER setTransaction" -> failure("UncategorizedSQLException");
      default -> null;
    };
  }

  private static Result failure(String exception) {
    return new Result(List.of(), exception);
  }

  @Test
  void should_change_nothing_for_jpa_on_postgresql() throws Exception {
    compare(new Setup(Access.JPA, Pool.SMALL, List.of(postgres(), postgres())));
  }

  @Test
  @LatestBootOnly
  void should_change_nothing_for_routed_jdbc_on_postgresql() throws Exception {
    compare(new Setup(Access.JDBC, Pool.LAZY_ROUTING, List.of(postgres(), postgres())));
  }

  @ParameterizedTest
  @CsvSource({"JDBC, SMALL", "JPA, LAZY_ROUTING", "JPA, DELAYED"})
  @RequiredTool("mysqld")
  @LatestBootOnly
  void should_change_nothing_on_mysql(Access access, Pool pool) throws Exception {
    compare(new Setup(access, pool, List.of(mysql(), mysql())));
  }

  @Test
  @Tag("soak")
  @RequiredTool("mysqld")
  void should_change_nothing_for_routed_jdbc_on_mysql() throws Exception {
    compare(new Setup(Access.JDBC, Pool.LAZY_ROUTING, List.of(mysql(), mysql())));
  }

  private static Shard postgres() {
    return new Shard(
        Servers.newDatabase().jdbcUrl(), Servers.postgres().user(), Servers.postgres().password());
  }

  private static Shard mysql() throws Exception {
    SqlDatabaseServer mysql = Servers.mysql();
    String name = "d" + UUID.randomUUID().toString().replace("-", "");
    mysql.createDatabase(name);
    return new Shard(mysql.jdbcUrl(name), SqlDatabaseServer.USER, SqlDatabaseServer.PASSWORD);
  }

  private static List<Case> cases() {
    List<Case> cases = new ArrayList<>();
    for (String scenario : SCENARIOS.split(" ", -1)) {
      cases.add(new Case(scenario, Propagation.REQUIRED, false));
    }
    for (Propagation inner : Propagation.values()) {
      cases.add(new Case("inner", inner, false));
      cases.add(new Case("inner", inner, true));
    }
    return cases;
  }

  private static Outcome run(Application application, Case each, Mode mode) throws Exception {
    application
        .scenarios()
        .setInner(new DefaultTransactionDefinition(each.inner.value()), each.innerFails);
    return application.run(each.scenario, mode);
  }

  private static void compare(Setup setup) throws Exception {
    for (Shard shard : setup.shards()) {
      JdbcTemplate jdbc = new JdbcTemplate(shard.dataSource());
      jdbc.execute("CREATE TABLE entry (name VARCHAR(20) PRIMARY KEY)");
      jdbc.execute("CREATE TABLE scratch (n INT)");
    }
    Map<Case, Outcome> baseline = new LinkedHashMap<>();
    try (Application without = new Application(setup, false)) {
      for (Case each : cases()) {
        baseline.put(each, run(without, each, Mode.IDLE));
      }
    }
    SchemaMigrator.migrate(setup.shards().get(1).dataSource(), SchemaScripts.OUTBOX, null);
    SoftAssertions softly = new SoftAssertions();
    try (Application with = new Application(setup, true)) {
      for (Case each : cases()) {
        for (Mode mode : Mode.values()) {
          if (mode != Mode.LISTENER || !each.scenario.equals("readOnly")) { // refused at start
            Outcome outcome = run(with, each, mode);
            check(softly, setup, each, mode, baseline.get(each), outcome, with.takeEvents());
          }
        }
      }
    }
    softly.assertAll();
  }

  private static void check(
      SoftAssertions softly,
      Setup setup,
      Case each,
      Mode mode,
      Outcome without,
      Outcome with,
      List<String> events) {
    String what = mode + " " + each;
    boolean publishes = mode == Mode.PUBLISHING || mode == Mode.SENDING;
    Result intended = intended(setup, each.scenario, mode, without);
    if (intended != null) {
      softly.assertThat(with.rows()).as(what).isEqualTo(intended.rows);
      softly.assertThat(with.exception()).as(what).matches(intended.exception);
      softly.assertThat(events).as(what).isEmpty();
      return;
    }
    if (setup.isPostgres() && each.scenario.equals("repeatableSnapshot") && mode != Mode.IDLE) {
      softly
          .assertThat(with.seen().toString())
          .as(what)
          .doesNotContain("rival"); // any write takes the snapshot
      return;
    }
    // An event or an inbox row needs the transaction's connection, even if nothing else does.
    boolean writes =
        mode == Mode.LISTENER || (publishes && !each.scenario.matches("empty|expired"));
    softly
        .assertThat(with)
        .as(what)
        .isEqualTo(
            new Outcome(
                without.rows(),
                without.exception(),
                without.seen(),
                mode == Mode.LISTENER ? 1 : without.borrowedAtEntry(),
                Math.max(writes ? 1 : 0, without.borrowed())));
    softly
        .assertThat(events)
        .as("events of " + what)
        .isEqualTo(
            without.rows().stream()
                .filter(row -> publishes && row.endsWith("a"))
                .map(row -> row.substring(0, row.length() - 1))
                .toList());
  }
}
