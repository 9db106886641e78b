package org.outboxconnect.spring.it.operations;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.it.LatestBootOnly;
import org.outboxconnect.spring.it.Servers;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * Which outbox a service's own login role uses, and who else can reach what the starter creates.
 */
@Tag("extended")
@LatestBootOnly
@ExtendWith(OutputCaptureExtension.class)
class GrantsIT {

  /** The tables, sequences, views and routines on which a role has been granted anything. */
  private static final String GRANTED =
      """
      SELECT name FROM (
        SELECT relname, relacl, relnamespace FROM pg_class UNION ALL SELECT proname, proacl, pronamespace FROM pg_proc
      ) AS object (name, acl, home), aclexplode(acl)
      WHERE home = 'public'::regnamespace AND grantee = ?::regrole GROUP BY name\
      """;

  private static final String UNREADABLE =
      "SELECT relname FROM pg_class WHERE relnamespace = 'public'::regnamespace AND CASE WHEN relkind IN ('r', 'p', 'S') THEN NOT has_table_privilege(?, oid, 'SELECT') END";

  static class Plain {}

  /** Refuses one connection while the starter looks for an existing outbox. */
  static class BriefOutage implements BeanPostProcessor {
    static final AtomicBoolean HAS_HAPPENED = new AtomicBoolean();

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      if (!(bean instanceof DataSource target)) {
        return bean;
      }
      return new DelegatingDataSource(target) {
        @Override
        public Connection getConnection() throws SQLException {
          boolean isLooking =
              StackWalker.getInstance()
                  .walk(all -> all.anyMatch(each -> each.getClassName().endsWith(".Installation")));
          if (isLooking && !HAS_HAPPENED.getAndSet(true)) {
            throw new SQLException("The database is starting up", "57P03");
          }
          return super.getConnection();
        }
      };
    }
  }

  private final Servers.Database database = Servers.newDatabase();
  private final JdbcTemplate admin = new JdbcTemplate(database.dataSource());
  private final String service = database.name() + "_service";
  private final String other = database.name() + "_other";
  private final JdbcTemplate asService =
      new JdbcTemplate(new DriverManagerDataSource(database.jdbcUrl(), service, "secret"));
  private final Map<String, Object> properties = database.properties();

  @BeforeEach
  void createRoles() {
    admin.execute("CREATE USER %s PASSWORD 'secret'; CREATE USER %s".formatted(service, other));
    properties.put("spring.datasource.username", service);
    properties.put("spring.datasource.password", "secret");
    properties.put("spring.data.jpa.repositories.enabled", false);
    properties.put("logging.level.org.springframework.boot.SpringApplication", "off");
  }

  @Test
  void should_find_the_outbox_that_install_has_granted_to_its_role(CapturedOutput log)
      throws Exception {
    install("--writer", service);

    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      app.getBean(TransactionTemplate.class)
          .executeWithoutResult(status ->
              app.getBean(Outbox.class).publish(OutboxEvent.of("order", "1", "Placed", "{}")));
    }

    assertThat(admin.queryForList("SELECT FROM outbox_connect.outbox")).hasSize(1);
    assertThat(schemasOf("outbox")).containsExactly("outbox_connect");
    assertThat(log).doesNotContain("two services");
  }

  @Test
  void should_run_the_readmes_sample_beside_an_outbox_that_it_was_not_granted() throws Exception {
    install("--writer", other, "--inbox", "--consumer", other);
    admin.execute("GRANT CREATE ON SCHEMA public TO " + service);
    Servers.broker().createTopic(database.name(), 1);
    properties.put("spring.kafka.bootstrap-servers", Servers.broker().bootstrapServers());
    properties.put("outbox.kafka.topics", database.name());
    properties.put("outbox.relay.enabled", true);

    try (ConfigurableApplicationContext app = Servers.start(Plain.class, properties)) {
      KafkaTemplate<?, ?> kafka = app.getBean(KafkaTemplate.class);
      app.getBean(TransactionTemplate.class)
          .executeWithoutResult(status -> kafka.send(database.name(), null).join());

      String published = "SELECT FROM public.outbox WHERE published_at IS NOT NULL";
      await().atMost(Duration.ofSeconds(60)).until(() -> admin.queryForList(published).size() == 1);
    }
    assertThat(admin.queryForList("SELECT FROM outbox_connect.outbox")).isEmpty();
    assertThat(schemasOf("inbox")).containsExactlyInAnyOrder("outbox_connect", "public");
  }

  @Test
  void should_create_no_outbox_without_a_relay_when_the_grant_may_have_been_forgotten()
      throws Exception {
    install("--writer", other);
    admin.execute("GRANT CREATE ON SCHEMA public TO " + service);

    assertThatThrownBy(() -> Servers.start(Plain.class, properties))
        .rootCause()
        .hasMessageContainingAll("--writer " + service, "outbox.table=public.outbox");
    assertThat(schemasOf("outbox")).containsExactly("outbox_connect");

    properties.put("outbox.table", "public.outbox");
    Servers.start(Plain.class, properties).close();
    assertThat(schemasOf("outbox")).containsExactlyInAnyOrder("outbox_connect", "public");
  }

  @Test
  void should_create_no_second_installation_when_it_was_granted_one_in_another_schema()
      throws Exception {
    install("--schema", "events", "--writer", service, "--inbox", "--consumer", service);
    admin.execute("GRANT CREATE ON SCHEMA public TO " + service);

    assertThatThrownBy(() -> Servers.start(Plain.class, properties).close())
        .rootCause()
        .hasMessageContainingAll("outbox.migrations.schema=events", "outbox.table=public.outbox");
    properties.put("outbox.table", "events.outbox");
    assertThatThrownBy(() -> Servers.start(Plain.class, properties).close())
        .rootCause()
        .hasMessageContainingAll("outbox.migrations.schema=events", "outbox.inbox.schema=public");
    properties.remove("outbox.table");
    properties.put("outbox.migrations.schema", "events");
    Servers.start(Plain.class, properties).close();

    assertThat(schemasOf("outbox")).containsExactly("events");
    assertThat(schemasOf("inbox")).containsExactly("events");
  }

  @Test
  void should_create_no_second_outbox_when_it_could_not_look_for_the_first() throws Exception {
    install("--writer", service);
    admin.execute("GRANT CREATE ON SCHEMA public TO " + service);

    Throwable failure = catchThrowable(() -> Servers.start(BriefOutage.class, properties).close());

    assertThat(BriefOutage.HAS_HAPPENED).isTrue();
    assertThat(schemasOf("outbox")).containsExactly("outbox_connect");
    assertThat(failure).hasMessageContaining("start the database first");
  }

  @Test
  void should_give_another_role_nothing_through_default_privileges(CapturedOutput log) {
    grantByDefault(other);
    asService.execute("ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO PUBLIC");
    asService.execute("CREATE TABLE outbox_events (own int)");

    Servers.start(Plain.class, properties).close();
    asService.execute("SELECT outbox_regenerate()");

    assertThat(granted(other)).containsExactly("outbox_events");
    assertThat(admin.queryForList(UNREADABLE, String.class, other))
        .contains("outbox", "outbox_held", "inbox_parked");
    assertThat(admin.queryForList(UNREADABLE, String.class, service)).isEmpty();

    Pattern.compile("`(GRANT SELECT [^`]* TO %s)`".formatted(other))
        .matcher(log.getAll())
        .results()
        .forEach(hint -> asService.execute(hint.group(1)));
    assertThat(admin.queryForList(UNREADABLE, String.class, other)).isEmpty();
  }

  @Test
  void should_keep_what_its_own_login_inherits_through_a_group() {
    String relay = database.name() + "_relay";
    admin.execute("CREATE USER %s IN ROLE %s".formatted(relay, other));
    grantByDefault(other);
    properties.put("outbox.relay.username", relay);

    Servers.start(Plain.class, properties).close();

    assertThat(granted(other)).isEmpty();
    assertThat(granted(relay)).contains("outbox", "outbox_polling_register", "inbox");
  }

  @Test
  void should_keep_the_grants_of_an_existing_installation_in_an_upgrade() {
    grantByDefault(other);
    SchemaScripts.OUTBOX.scripts().subList(0, 23).forEach(each -> asService.execute(each.text()));

    Servers.start(Plain.class, properties).close();
    asService.execute("SELECT outbox_regenerate()");

    assertThat(granted(other)).contains("outbox", "outbox_append", "outbox_bookmarks");
    assertThat(admin.queryForList(UNREADABLE, String.class, other))
        .noneMatch(table -> table.startsWith("outbox"));
  }

  @Test
  void should_give_another_role_nothing_on_the_new_objects_of_an_upgrade() throws Exception {
    admin.execute("GRANT CREATE ON SCHEMA public TO " + service);
    SchemaScripts.OUTBOX.scripts().subList(0, 23).forEach(each -> asService.execute(each.text()));
    SchemaMigrator.migrate(asService.getDataSource(), SchemaScripts.INBOX, null);
    grantByDefault(other);

    Servers.start(Plain.class, properties).close();

    assertThat(schemasOf("outbox_bookmarks")).containsExactly("public");
    assertThat(granted(other)).isEmpty();
  }

  private void grantByDefault(String role) {
    admin.execute("GRANT CREATE ON SCHEMA public TO " + service);
    for (String kind : List.of("TABLES", "SEQUENCES", "ROUTINES")) {
      asService.execute(
          "ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON %s TO %s".formatted(kind, role));
    }
  }

  private List<String> granted(String role) {
    return admin.queryForList(GRANTED, String.class, role);
  }

  private List<String> schemasOf(String table) {
    return admin.queryForList(
        "SELECT schemaname FROM pg_tables WHERE tablename = ?", String.class, table);
  }

  private void install(String... options) throws Exception {
    String login =
        "postgres://%s:%s@".formatted(Servers.postgres().user(), Servers.postgres().password());
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(List.of("-jar", "../../../operations/target/outboxctl.jar", "install", "--yes"));
    command.addAll(List.of("--url", database.jdbcUrl().replace("jdbc:postgresql://", login)));
    command.addAll(List.of("--relay", "polling", "--db-user", other));
    command.addAll(List.of(options));
    Process install = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(install.getInputStream().readAllBytes(), UTF_8);
    assertThat(install.waitFor()).as(output).isZero();
  }
}
