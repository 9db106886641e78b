package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.schema.internal.SchemaHistory;
import org.outboxconnect.schema.internal.SchemaObject;

/** {@code install} and {@code uninstall} beside objects of the user's that have our names. */
@Tag("ci")
class NamesakesIT {

  private static final String OBJECTS =
      """
      SELECT concat_ws(' ', oid, relname, relowner::regrole, relacl, obj_description(oid, 'pg_class')) FROM pg_class
      WHERE relnamespace = 'public'::regnamespace AND (%1$s OR oid IN (SELECT attrelid FROM pg_attribute WHERE attname = 'mine'))
      UNION ALL
      SELECT concat_ws(' ', oid, proname, proowner::regrole, proacl, obj_description(oid, 'pg_proc'), md5(prosrc)) FROM pg_proc
      WHERE pronamespace = 'public'::regnamespace AND (%1$s OR proargnames = '{mine}') ORDER BY 1
      """;
  private static final String TABLES =
      "SELECT 'public.' || relname FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p', 'v')";

  @RegisterExtension final Installation shop = new Installation();

  enum Kind {
    TABLE("CREATE TABLE %1$I AS SELECT 1 AS mine; GRANT SELECT ON %1$I TO PUBLIC", "DROP TABLE %s"),
    VIEW("CREATE VIEW %1$I AS SELECT 1 AS mine; GRANT SELECT ON %1$I TO PUBLIC", "DROP VIEW %s"),
    FUNCTION("CREATE FUNCTION %I(mine point) RETURNS integer RETURN 1", "DROP FUNCTION %s(point)");

    final String create;
    final String drop;

    Kind(String create, String drop) {
      this.create = create;
      this.drop = drop;
    }
  }

  @Test
  void should_keep_the_table_of_a_service_and_name_each_dropped_table() throws SQLException {
    String service = shop.name() + "_service";
    shop.run(
        "CREATE ROLE " + service,
        "CREATE TABLE outbox_entry (mine int)",
        "ALTER TABLE outbox_entry OWNER TO " + service);

    install().exits(0);
    shop.run("SET ROLE " + service, "INSERT INTO outbox_entry VALUES (7)", "RESET ROLE");
    shop.run(
        "SELECT outbox_create_partitioned('public', 'daily', 1)",
        "SELECT inbox_create_partitioned(1)");
    List<String> ours = shop.texts(TABLES + " AND relname <> 'outbox_entry'");
    String plans = uninstall();

    assertThat(matches("public\\.\\w+", plans)).containsExactlyInAnyOrderElementsOf(ours);
    assertThat(shop.texts(TABLES)).containsExactly("public.outbox_entry");
    assertThat(shop.texts("TABLE outbox_entry")).containsExactly("7");
  }

  @Tag("extended")
  @ParameterizedTest(name = "{0}, from outbox V{1} and inbox V{2}")
  @CsvSource({
    "TABLE, 0, 0", "VIEW, 0, 0", "FUNCTION, 0, 0", "TABLE, 4, 5", "VIEW, 4, 5", "FUNCTION, 4, 5",
    "TABLE, 19, 7", "VIEW, 19, 7", "FUNCTION, 19, 7", "TABLE, 23, 7", "VIEW, 23, 7",
        "FUNCTION, 23, 7"
  })
  void should_change_no_object_with_any_of_our_names(Kind kind, int outbox, int inbox)
      throws SQLException {
    migrate(outbox, inbox);
    createEachFreeName(kind);

    installRemovingObstacles(kind);
    assertThat(users()).hasSizeGreaterThan(outbox == 4 ? 30 : 150);
    createEachFreeName(kind);
    List<String> before = users();
    assertThat(ctl("status").out()).contains("public.outbox");
    uninstall();

    assertThat(shop.texts(OBJECTS.formatted(true))).isEqualTo(before);
  }

  /** As a user would: each refusal must name an object, which is then moved out of the way. */
  private void installRemovingObstacles(Kind kind) throws SQLException {
    while (true) {
      List<String> users = users();
      List<String> all = shop.texts(OBJECTS.formatted(true));
      Ctl.Result result = install();
      assertThat(users()).isEqualTo(users);
      if (result.code() == 0) {
        return;
      } else if (!result.err().contains("was not created by outbox_create")) {
        // Only the later step that registers the relay refuses after other steps.
        assertThat(shop.texts(OBJECTS.formatted(true))).isEqualTo(all);
      }
      Set<String> named =
          matches("\\b(?<!the )(out|in)box\\w*", result.err().replaceAll("(?s)Where: .*", ""));
      named.retainAll(matches("(out|in)box\\w*", users.toString()));
      assertThat(named).as(result.err()).isNotEmpty();
      shop.run(named.stream().map(kind.drop::formatted).toArray(String[]::new));
    }
  }

  @Test
  @Tag("extended")
  void should_report_and_keep_a_table_that_a_released_migration_has_taken() throws SQLException {
    migrate(4, 7);
    InstallDatabaseIT.apply(shop, SchemaScripts.ROLES.scripts());
    shop.run("CREATE TABLE outbox_entry (mine int)");
    InstallDatabaseIT.apply(shop, SchemaScripts.OUTBOX.scripts().subList(4, 23));

    assertThat(ctl("install", "--relay=polling", "--dry-run").exits(0).err())
        .contains("ALTER TABLE public.outbox_entry OWNER TO");
    ctl("install", "--relay=polling", "--inbox").exits(0);
    uninstall();
    assertThat(shop.texts(OBJECTS.formatted(true)))
        .singleElement()
        .asString()
        .contains("outbox_entry");
  }

  @Test
  @Tag("extended")
  void should_find_our_installation_behind_tables_with_its_names() throws SQLException {
    createEachFreeName(Kind.TABLE);
    createEachFreeName(Kind.FUNCTION);
    shop.run("CREATE FUNCTION outbox_uuidv7() RETURNS uuid RETURN gen_random_uuid()");
    List<String> before = shop.texts(OBJECTS.formatted(true));

    shop.ctl().run("install", "--inbox", "--yes").exits(0); // with a connector and a test event

    assertThat(ctl("status").out()).contains("outbox_connect.outbox");
    assertThat(shop.texts("SELECT nspacl FROM pg_namespace WHERE nspname = 'public'").get(0))
        .doesNotContain("outbox");
    shop.ctl().run("uninstall", "--yes").exits(0);
    assertThat(shop.texts(OBJECTS.formatted(true))).isEqualTo(before);
  }

  @Test
  @Tag("extended")
  void should_remove_a_renamed_installation_and_not_its_successor() throws SQLException {
    ctl("install", "--inbox-only", "--schema=a").exits(0);
    shop.run("ALTER SCHEMA a RENAME TO archive");
    ctl("install", "--inbox-only", "--schema=a").exits(0);

    ctl("uninstall", "--inbox-only", "--schema=archive").exits(0);

    assertThat(shop.texts("SELECT schemaname FROM pg_tables WHERE tablename ~ '^inbox'"))
        .hasSize(4)
        .containsOnly("a");
  }

  @Test
  @Tag("extended")
  void should_keep_a_table_with_which_the_user_has_replaced_ours() throws SQLException {
    install().exits(0);
    shop.run(
        "DROP TABLE inbox, outbox_quarantined",
        "CREATE TABLE inbox (mine int)",
        "CREATE TABLE outbox_quarantined (mine int)");
    List<String> before = users();

    install().exits(0);
    uninstall();

    assertThat(shop.texts(OBJECTS.formatted(true))).isEqualTo(before);
  }

  @Test
  @Tag("extended")
  void should_warn_of_an_overload_and_keep_a_role_that_it_has_not_created() throws SQLException {
    String role = "outbox_writer_" + shop.name();
    shop.run("CREATE ROLE " + role, Kind.FUNCTION.create.replace("%I", "outbox_cleanup"));

    assertThat(install().exits(0).err()).contains("your function outbox_cleanup(point)");
    uninstall();

    assertThat(
            shop.texts(
                "SELECT rolname FROM pg_roles WHERE rolname ~ '^outbox_.*_%s$'"
                    .formatted(shop.name())))
        .containsExactly(role);
  }

  @Test
  void should_refuse_an_upgrade_while_a_namesake_keeps_the_old_write_functions()
      throws SQLException {
    migrate(19, 0); // three later migrations regenerate the functions
    shop.run(Kind.FUNCTION.create.replace("%I", "outbox_write"));

    String errors = ctl("install", "--schema=public", "--relay=cdc").exits(1).err();

    assertThat(errors)
        .contains("cannot be replaced", "outbox_write(point)", "Rename your function");
    shop.run(Kind.FUNCTION.drop.formatted("outbox_write"));
    ctl("install", "--schema=public", "--relay=cdc").exits(0);
    assertThat(shop.texts("SELECT outbox_write('order', '1', 'Placed', '{}')")).hasSize(1);
  }

  private void migrate(int outbox, int inbox) throws SQLException {
    InstallDatabaseIT.apply(shop, SchemaScripts.OUTBOX.scripts().subList(0, outbox));
    InstallDatabaseIT.apply(shop, SchemaScripts.INBOX.scripts().subList(0, inbox));
  }

  private void createEachFreeName(Kind kind) throws SQLException {
    List<String> names = new ArrayList<>();
    Stream.of(SchemaHistory.OUTBOX, SchemaHistory.INBOX)
        .flatMap(history -> history.created().stream())
        .map(SchemaObject::name)
        .forEach(names::add);
    for (String mode : List.of("write", "append", "emit")) {
      Stream.of("", "_bytes", "_tombstone", "_to", "_bytes_to", "_tombstone_to")
          .forEach(suffix -> names.add("outbox_" + mode + suffix));
    }
    shop.run(
        """
        DO $$ DECLARE name text; BEGIN
          FOREACH name IN ARRAY '{%s}'::text[] LOOP
            BEGIN
              EXECUTE format('%s', name);
            EXCEPTION WHEN duplicate_table OR duplicate_function THEN NULL;
            END;
          END LOOP;
        END $$\
        """
            .formatted(String.join(",", names), kind.create));
  }

  private List<String> users() throws SQLException {
    return shop.texts(OBJECTS.formatted(false));
  }

  private static Set<String> matches(String pattern, String text) {
    return Pattern.compile(pattern)
        .matcher(text)
        .results()
        .map(MatchResult::group)
        .collect(Collectors.toSet());
  }

  private Ctl.Result install() {
    return ctl("install", "--schema=public", "--inbox", "--relay=polling");
  }

  private String uninstall() {
    return ctl("uninstall").exits(0).out() + ctl("uninstall", "--inbox-only").exits(0).out();
  }

  private Ctl.Result ctl(String... arguments) {
    boolean asks = !arguments[0].equals("status") && !List.of(arguments).contains("--dry-run");
    return shop.ctl()
        .withoutConnect()
        .run(
            Stream.concat(Stream.of(arguments), asks ? Stream.of("--yes") : Stream.empty())
                .toArray(String[]::new));
  }
}
