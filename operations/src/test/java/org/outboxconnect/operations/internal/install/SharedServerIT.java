package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.Operator;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** Several services, databases and administrators on one PostgreSQL server. */
@Tag("extended")
class SharedServerIT {

  private static final String WRITE =
      "SELECT outbox_connect.outbox_write('order', '1', 'Placed', '{}')";
  private static final String WRITE_ADOPTED = "SELECT events_write('order', '1', 'Placed', '{}')";
  private static final String QUICK = "--set=heartbeat.interval.ms=300";

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_keep_two_teams_out_of_each_others_outboxes() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(folder)) {
      for (String team : List.of("shop", "billing")) {
        run(
            server,
            "postgres",
            server.user(),
            "CREATE ROLE %s_admin LOGIN CREATEROLE REPLICATION PASSWORD 'pw'".formatted(team),
            "CREATE DATABASE %1$s OWNER %1$s_admin".formatted(team));
        run(
            server,
            team,
            team + "_admin",
            "CREATE ROLE %s_app LOGIN PASSWORD 'pw'".formatted(team),
            "CREATE TABLE events (id uuid PRIMARY KEY, aggregatetype text, aggregateid text, type text, payload jsonb)");
        if (team.equals("billing")) {
          assertThat(
                  admin(server, team)
                      .run("install", "--yes", "--name", team, "--shared-roles")
                      .exits(1)
                      .text())
              .contains("may not grant outbox_owner")
              .doesNotContain("Step 1");
        }
        admin(server, team)
            .with(Login.VARIABLE, "pw")
            .run(
                "install",
                "--yes",
                "--name",
                team,
                "--writer",
                team + "_app",
                "--adopt=events",
                "--adopt-arg=send_unpublished=false")
            .exits(0);
      }
      // The first installation on a server also answers to the shared roles.
      run(
          server,
          "shop",
          "shop_admin",
          "CREATE ROLE job LOGIN PASSWORD 'pw' IN ROLE outbox_writer, outbox_monitor");

      run(server, "shop", "job", WRITE);
      run(server, "billing", "job", "SELECT * FROM outbox_connect.outbox_status");
      run(server, "billing", "billing_app", WRITE, WRITE_ADOPTED);
      for (String login : List.of("shop_app", "shop_connector", "shop_admin", "job")) {
        for (String sql :
            List.of(WRITE, WRITE_ADOPTED, "SELECT payload FROM outbox_connect.outbox")) {
          assertThatThrownBy(() -> run(server, "billing", login, sql))
              .hasMessageContaining("permission denied");
        }
      }
      assertThatThrownBy(() -> run(server, "shop", "billing_app", WRITE))
          .hasMessageContaining("permission denied");

      Ctl billing = admin(server, "billing");
      String report = billing.run("doctor", "--ignore=slot-inactive").exits(1).out();
      assertThat(report)
          .contains("access-replication", "shop_connector")
          .doesNotContain("access-shared-roles");
      run(server, "billing", "billing_admin", Operator.commands(report).get(0));
      billing.run("doctor", "--ignore=slot-inactive").exits(0);
      run(server, "billing", "billing_app", WRITE);

      billing.run("uninstall", "--yes", "--discard-undelivered").exits(0);
      run(server, "shop", "job", WRITE);
    }
  }

  @Test
  void should_report_a_shared_role_that_was_granted_for_another_database() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(folder)) {
      String root = server.user();
      String url =
          "postgres://%s:%s@%s:%d/"
              .formatted(root, server.password(), server.host(), server.port());
      Ctl shops = Ctl.PLAIN.with("OUTBOXCTL_URL", url + "shop");
      Ctl billing = Ctl.PLAIN.with("OUTBOXCTL_URL", url + "billing");
      run(server, "postgres", root, "CREATE DATABASE shop", "CREATE DATABASE billing");
      assertThat(shops.run("install", "--yes", "--name=shop").exits(0).err())
          .doesNotContain("--shared-roles");
      String warnings = billing.run("install", "--yes", "--name=billing").exits(0).err();
      run(
          server,
          "shop",
          root,
          "CREATE ROLE shop_svc LOGIN IN ROLE outbox_writer",
          "CREATE TABLE orders (); GRANT INSERT ON orders TO shop_svc");
      run(
          server,
          "billing",
          root,
          "CREATE ROLE \"Billing svc\" LOGIN PASSWORD 'pw'",
          "GRANT outbox_writer TO \"Billing svc\"");
      run(server, "shop", "Billing svc", WRITE);
      assertThatThrownBy(() -> run(server, "billing", "Billing svc", WRITE))
          .hasMessageContaining("permission denied");
      assertThat(warnings).contains("outbox_writer_billing", "--shared-roles");

      // Nothing shows yet which database the login is meant for.
      for (Ctl ctl : List.of(shops, billing)) {
        assertThat(ctl.run("doctor", "--ignore=slot-inactive,access-replication").exits(0).out())
            .contains("Billing svc", "outbox_writer_billing")
            .doesNotContain("shop_svc");
      }
      run(server, "billing", root, "CREATE TABLE bills (); GRANT ALL ON bills TO \"Billing svc\"");
      String report = "";
      for (Ctl ctl : List.of(shops, billing)) {
        report = ctl.run("doctor", "--ignore=slot-inactive,access-replication").exits(1).out();
        assertThat(report).contains("access-stray-grant").doesNotContain("shop_svc");
      }

      run(server, "billing", root, Operator.commands(report).get(0));

      run(server, "billing", "Billing svc", WRITE);
      assertThatThrownBy(() -> run(server, "shop", "Billing svc", WRITE))
          .hasMessageContaining("permission denied");
      for (Ctl ctl : List.of(shops, billing)) {
        assertThat(ctl.run("doctor", "--ignore=slot-inactive,access-replication").exits(0).out())
            .doesNotContain("Billing svc");
      }
      run(server, "billing", root, "CREATE ROLE eye LOGIN PASSWORD 'pw' IN ROLE outbox_monitor");
      Ctl eye = billing.with("OUTBOXCTL_URL", url.replaceFirst("//.*@", "//eye:pw@") + "billing");
      assertThat(eye.run("doctor").out()).contains("outbox_owner_billing");
      assertThat(eye.run("cleanup", "--yes").exits(1).err()).contains("outbox_housekeeper_billing");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void should_install_both_when_two_first_installations_overlap(boolean sharesRoles)
      throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer server = PostgresServer.builder().start(folder);
        Connection blocker = server.connect();
        Statement sql = blocker.createStatement()) {
      List<String> teams = List.of("shop", "billing");
      for (String team : teams) {
        sql.execute("CREATE ROLE %s_admin LOGIN SUPERUSER PASSWORD 'pw'".formatted(team));
        sql.execute("CREATE DATABASE " + team);
      }
      sql.execute("BEGIN; CREATE ROLE outbox_owner");
      List<FutureTask<Ctl.Result>> installs = new ArrayList<>();
      for (String team : teams) {
        FutureTask<Ctl.Result> install =
            new FutureTask<>(() ->
                admin(server, team)
                    .run("install", "--yes", "--name", team, "--shared-roles=" + sharesRoles));
        installs.add(install);
        new Thread(install).start();
      }
      sql.setQueryTimeout((int) Installation.DEADLINE.toSeconds());
      sql.execute(
          "DO $$ BEGIN WHILE (SELECT count(*) FROM pg_locks WHERE NOT granted) < 2 LOOP PERFORM pg_sleep(0.05); END LOOP; END $$; ROLLBACK");

      List<String> warned = new ArrayList<>();
      for (int i = 0; i < teams.size(); i++) {
        String team = teams.get(i);
        if (installs.get(i).get().exits(0).err().contains("has just taken")) {
          warned.add(team);
          assertThatThrownBy(
                  () -> run(server, team, server.user(), "SET ROLE outbox_writer", WRITE))
              .hasMessageContaining("permission denied");
          run(server, team, server.user(), "SET ROLE outbox_writer_" + team, WRITE);
        } else {
          run(server, team, server.user(), "SET ROLE outbox_writer", WRITE);
        }
        run(
            server,
            team,
            server.user(),
            "SET ROLE outbox_monitor",
            "TABLE outbox_connect.outbox_status");
      }
      assertThat(warned).hasSize(sharesRoles ? 0 : 1);
    }
  }

  @Test
  void should_give_a_copy_its_own_relay_and_report_the_roles_that_it_shares() throws Exception {
    String name = shop.name();
    shop.run("CREATE ROLE %s_app LOGIN".formatted(name));
    shop.ctl()
        .withoutConnect()
        .run("install", "--yes", "--name", name, "--writer", name + "_app")
        .exits(0);
    shop.run(
        "SELECT outbox_set_relay('cdc')",
        "SELECT outbox_connect.outbox_write('%s', 'a', 'Placed', '1')".formatted(name));
    try (Connection server = shop.postgres().connect();
        Statement statement = server.createStatement()) {
      statement.execute("CREATE DATABASE %1$s_copy TEMPLATE %1$s".formatted(name));
    }
    Operator operator = new Operator(shop);
    String options =
        "%s_copy --connect %s --bootstrap-server %s"
            .formatted(
                operator.url(),
                Installation.connect().worker(0).restUrl(),
                Installation.broker().bootstrapServers());

    Ctl.Result refusal = operator.paste("outboxctl recover " + options).exits(1);
    assertThat(operator.paste("outboxctl install " + options).exits(1).err())
        .isEqualTo(refusal.err().replace(" --schema outbox_connect", ""));
    String ownTopics = Operator.commands(refusal.err()).get(0);
    String sameTopics = ownTopics.replaceFirst(" --topic-pattern \\S+", " --store-password");
    for (String incomplete : List.of(sameTopics, ownTopics)) {
      Ctl.Result result = operator.paste(incomplete).exits(2);
      assertThat(result.out()).doesNotContain("Plan");
      assertThat(result.err())
          .contains(incomplete.equals(sameTopics) ? "--topic-pattern" : "--db-password-ref");
    }
    operator.paste(ownTopics + " --store-password " + QUICK).exits(0);

    run(
        shop.postgres(),
        name + "_copy",
        shop.postgres().user(),
        "SELECT outbox_connect.outbox_write('%s', 'a', 'Placed', '2')".formatted(name));
    assertThat(shop.records(name + "_copy." + shop.topic(), 2))
        .as("the row that was pending in the original, and the copy's own")
        .extracting(ConsumerRecord::value)
        .containsExactly("1", "2");
    assertThat(operator.paste("outboxctl doctor " + options).exits(1).out())
        .contains("access-shared-roles", name + "_app");
    shop.ctl().run("install", "--yes", "--name", name, QUICK).exits(0);
    assertThat(shop.records(shop.topic(), 1))
        .extracting(ConsumerRecord::value)
        .containsExactly("1");
  }

  @Test
  void should_tell_the_primary_from_a_standby() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        PostgresServer primary = PostgresServer.builder().start(folder);
        PostgresServer standby = primary.startStandby()) {
      String url =
          "postgres://%s:%s@%s:%d%%s/postgres"
              .formatted(primary.user(), primary.password(), standby.host(), standby.port());
      Ctl both =
          shop.ctl()
              .with(
                  "OUTBOXCTL_URL",
                  url.formatted(",%s:%d".formatted(primary.host(), primary.port())));

      assertThat(both.run("install", "--dry-run").exits(0).out())
          .contains("connects to %s:%d/".formatted(primary.host(), primary.port()));
      assertThat(both.run("install", "--dry-run", "--db-host=localhost").exits(0).out())
          .contains("connects to localhost:%d/".formatted(primary.port()));
      assertThat(Ctl.PLAIN.run("status", "--url", url.formatted("")).exits(1).err())
          .contains("is a standby");
    }
  }

  private static Ctl admin(PostgresServer server, String team) {
    return Ctl.PLAIN.with(
        "OUTBOXCTL_URL",
        "postgres://%1$s_admin:pw@%2$s:%3$d/%1$s".formatted(team, server.host(), server.port()));
  }

  private static void run(PostgresServer server, String database, String user, String... statements)
      throws SQLException {
    String password = user.equals(server.user()) ? server.password() : "pw";
    try (Connection connection =
            DriverManager.getConnection(server.jdbcUrl(database), user, password);
        Statement statement = connection.createStatement()) {
      for (String sql : statements) {
        statement.execute(sql);
      }
    }
  }
}
