package org.outboxconnect.operations.internal.doctor;

import static org.junit.jupiter.params.provider.Arguments.argumentSet;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.sql.Connection;
import java.util.stream.Stream;
import org.junit.jupiter.params.provider.Arguments;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.operations.internal.cli.Json;
import org.outboxconnect.operations.internal.server.ConnectClient;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/** Misconfigurations, each with the rule and a detail that doctor must report. */
final class Faults {

  private static final String DROP_SLOT = "SELECT pg_drop_replication_slot('billing')";
  static final String OTHER_SLOT = "SELECT pg_create_logical_replication_slot('other', 'pgoutput')";
  private static final String WRITE = "SELECT outbox_write('order', '1', 'Placed', '{}')";

  private static final String CDC = "SELECT outbox_set_relay('cdc')";
  private static final String ADOPTED =
      "CREATE TABLE outboxevent (id uuid PRIMARY KEY, aggregatetype text, aggregateid text, type text, payload jsonb)";
  private static final String ADOPT = "CALL outbox_adopt('outboxevent', send_unpublished => false)";

  private static final String WITH_STATE =
      "CREATE TABLE events (id serial PRIMARY KEY, aggregatetype text, aggregateid text, type text, payload jsonb, state text)";
  private static final String ADOPT_NEW =
      "CALL outbox_adopt('events', waiting => $$state = 'new'$$)";
  private static final String INSERT =
      "INSERT INTO events SELECT n, 'order', '1', 'Placed', '1', '%s' FROM generate_series(1, 60) AS n";

  private static Connection session;

  private Faults() {}

  interface Fault {
    void apply(Installation shop) throws Exception;
  }

  /** A fault that is named after a problem code causes that code. */
  static Stream<Arguments> faults() {
    return Stream.of(
        problem("not_owned", sql("ALTER TABLE outbox OWNER TO CURRENT_USER")),
        problem(
            "heartbeat_unpublished",
            sql(CDC, "ALTER PUBLICATION billing DROP TABLE outbox_heartbeat")),
        problem("publication_missing", sql(CDC, "DROP PUBLICATION billing")),
        problem(
            "slot_undecodable",
            sql(
                "SELECT outbox_cdc_register('billing', 'billing')",
                "SELECT outbox_cdc_undecodable('billing')")),
        problem("slot_invalidated", Faults::invalidate),
        problem(
            "slot_plugin",
            sql(
                CDC,
                DROP_SLOT,
                "SELECT pg_create_logical_replication_slot('billing', 'test_decoding')")),
        problem(
            "slot_temporary",
            both(
                sql(CDC, DROP_SLOT),
                // The end of the test terminates this session.
                shop -> {
                  session = shop.dataSource().getConnection();
                  session
                      .createStatement()
                      .execute(
                          "SELECT pg_create_logical_replication_slot('billing', 'pgoutput', true)");
                })),
        problem(
            "adoption_unfinished",
            sql(ADOPTED, ADOPT, "UPDATE outbox_adoptions SET state = 'draining'")),
        problem(
            "adoption_table_replaced",
            sql(
                ADOPTED,
                ADOPT,
                "ALTER TABLE outboxevent RENAME TO old",
                "CREATE TABLE outboxevent (LIKE old INCLUDING ALL)",
                "DROP TABLE old")),
        problem(
            "adoption_table_changed",
            sql(ADOPTED, ADOPT, "ALTER TABLE outboxevent RENAME type TO kind")),
        problem(
            "adoption_updates_held",
            sql(WITH_STATE, ADOPT_NEW, INSERT.formatted("new"), "UPDATE events SET payload = '2'")),
        problem("adoption_nothing_waiting", sql(WITH_STATE, ADOPT_NEW, INSERT.formatted("NEW"))),
        problem(
            "publication_filter",
            sql(
                DROP_SLOT,
                "DROP PUBLICATION billing",
                "SELECT outbox_create('public', 'outbox', shards => 2)",
                SchemaScripts.ADMIN.scripts().get(1).text(),
                "SELECT pg_create_logical_replication_slot('billing_2_' || n, 'pgoutput') FROM generate_series(0, 1) AS n",
                CDC,
                "ALTER PUBLICATION billing_2_0 SET TABLE outbox, outbox_heartbeat")),
        fault(
            "table in the publication of another outbox",
            "two-relays",
            "DROP TABLE",
            sql(
                "SELECT outbox_create('public', 'second', 'second', 'second'), outbox_set_relay('cdc', outbox => 'public.second'::text::regclass)",
                "CREATE PUBLICATION second FOR TABLE second, outbox",
                "SET outbox.table_name = 'second'",
                SchemaScripts.ADMIN.scripts().get(0).text())),
        fault(
            "truncated registry",
            "no-relay",
            "TRUNCATE",
            sql("TRUNCATE outbox_registry, outbox_slots")),
        fault(
            "replication login of another service",
            "access-replication",
            "_other",
            shop -> shop.run("CREATE ROLE %s_other LOGIN REPLICATION".formatted(shop.name()))),
        fault(
            "parked event",
            "parked-events",
            "outboxctl parked",
            sql(
                "SELECT outbox_create_polling('outbox')",
                "INSERT INTO outbox_parked (event_id, aggregate_type, aggregate_id, reason, state) VALUES (gen_random_uuid(), 'order', '1', 'too large', 'parked')")),
        fault(
            "quarantined event",
            "quarantined-events",
            "outboxctl quarantine",
            both(
                sql("UPDATE outbox_registry SET quarantined_events = 1"),
                shop -> Installation.broker().createTopic("outbox.quarantine", 1))),
        fault(
            "no slot or publication",
            "no-relay",
            "no relay has registered",
            sql(DROP_SLOT, "DROP PUBLICATION billing")),
        fault("slot_missing", "outbox-problem", "creates a new slot", sql(DROP_SLOT)),
        fault(
            "publication_incomplete",
            "outbox-problem",
            "does not publish inserts",
            sql("ALTER PUBLICATION billing SET (publish = 'update')")),
        fault(
            "outbox registered with another slot",
            "outbox-problem",
            "typo",
            sql("SELECT outbox_create('public', 'outbox', 'typo')")),
        fault(
            "polled_with_slot",
            "outbox-problem",
            "still retains WAL",
            sql("SELECT outbox_set_relay('polling')")),
        fault(
            "restored database",
            "possible-gap",
            "outbox_clear_gap",
            sql("SELECT outbox_note_gap('billing', 'restored')")),
        fault(
            "stalled relay",
            "relay-delayed",
            "60 min: no connector is connected to the slot\"", // without the older error
            sql(
                "SELECT outbox_set_relay('cdc')",
                "UPDATE outbox_registry SET relay_since = now() - interval '1 hour', publish_error = 'older', publish_error_at = now() - interval '1 day'")),
        fault(
            "adoption_trigger_missing",
            "outbox-problem",
            "outbox_adopt",
            sql(ADOPTED, ADOPT, "ALTER TABLE outboxevent DISABLE TRIGGER USER")),
        fault(
            "adopted table with a row that was not forwarded",
            "adoption-unsent",
            "send_unpublished",
            sql(
                "CREATE TABLE events (id serial PRIMARY KEY, aggregatetype text, aggregateid text, type text, payload jsonb, sent_at timestamptz)",
                "CALL outbox_adopt('events')",
                "ALTER TABLE events DISABLE TRIGGER USER",
                "INSERT INTO events VALUES (1, 'order', '1', 'Placed', '{}')",
                "ALTER TABLE events ENABLE ALWAYS TRIGGER outbox_forward, ENABLE ALWAYS TRIGGER outbox_forward_mark")),
        fault(
            "released schema",
            "schema-outdated",
            "outboxctl install",
            shop -> {
              shop.run(DROP_SLOT, "DROP SCHEMA public CASCADE", "CREATE SCHEMA public");
              shop.run(
                  SchemaScripts.OUTBOX.scripts().stream()
                      .limit(4)
                      .map(SchemaScripts.Script::text)
                      .toArray(String[]::new));
            }),
        fault(
            "only the application's own tables",
            "not-installed",
            "outboxctl install",
            sql(
                DROP_SLOT,
                "DROP SCHEMA public CASCADE",
                "CREATE SCHEMA public",
                "CREATE TABLE outbox (a int)",
                "CREATE TABLE inbox (a int)")),
        fault(
            "inbox without a key",
            "inbox-definition",
            "ADD PRIMARY KEY",
            sql("ALTER TABLE inbox DROP CONSTRAINT inbox_pkey")),
        fault(
            "inbox keyed on message_id",
            "inbox-definition",
            "ADD PRIMARY KEY",
            sql("ALTER TABLE inbox DROP CONSTRAINT inbox_pkey, ADD PRIMARY KEY (message_id)")),
        fault(
            "default grants",
            "grants-unrelated",
            "FROM pg_monitor",
            sql("GRANT ALL ON outbox TO pg_monitor")),
        fault(
            "standby without a failover slot",
            "failover-unsafe",
            "failover.md",
            sql("SELECT pg_create_physical_replication_slot('standby')")),
        fault("Debezium's class", "settles-no-rows", "outboxctl install", Faults::releasedDebezium),
        fault(
            "binary payloads and a converter for text",
            "binary-not-carried",
            "OutboxConverter",
            both(
                sql("SELECT outbox_allow_binary()"),
                cdc("value.converter", "org.apache.kafka.connect.storage.StringConverter"))),
        fault(
            "both relays",
            "two-relays",
            "switching-relays.md",
            both(cdc(), shop -> create(shop.connector("outbox-polling.json").named("polling")))),
        fault(
            "neighbour that captures all tables",
            "neighbour-tables",
            "public.outbox_heartbeat",
            neighbour("")));
  }

  /** AdviceIT, DoctorIT and InstallIT meet these faults too. */
  static Stream<Arguments> repeated() {
    return Stream.of(
        problem("slot_dropped", sql(CDC, "SELECT outbox_give_up_slots('outbox')", DROP_SLOT)),
        fault("no connector", "no-connector", "--connect", sql(CDC)),
        fault("stopped connector", "connector-not-running", "/resume", cdc()),
        fault(
            "functions open to PUBLIC",
            "grants-unrelated",
            "Role PUBLIC",
            sql("GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA public TO PUBLIC")),
        fault(
            "grants lost",
            "grants-missing",
            "outbox_writer lacks",
            sql("REVOKE ALL ON ALL FUNCTIONS IN SCHEMA public FROM outbox_writer")));
  }

  private static Arguments fault(String name, String rule, String detail, Fault fault) {
    return argumentSet(name, name, rule, detail, fault);
  }

  private static Arguments problem(String code, Fault fault) {
    return fault(code, "outbox-problem", "", fault);
  }

  private static void invalidate(Installation shop) throws Exception {
    shop.run(CDC, "ALTER SYSTEM SET max_slot_wal_keep_size = 0", "SELECT pg_reload_conf()");
    try {
      Wait.require(
          "the invalidation",
          Installation.DEADLINE,
          () -> {
            shop.run(WRITE, "SELECT pg_switch_wal()", "CHECKPOINT");
            return shop.texts("SELECT wal_status FROM pg_replication_slots").contains("lost");
          });
    } finally {
      shop.run("ALTER SYSTEM RESET max_slot_wal_keep_size", "SELECT pg_reload_conf()");
    }
  }

  private static Fault sql(String... statements) {
    return shop -> shop.run(statements);
  }

  static Fault both(Fault first, Fault second) {
    return shop -> {
      first.apply(shop);
      second.apply(shop);
    };
  }

  /** A stopped CDC connector, with pairs of a key and its value. */
  static Fault cdc(String... changes) {
    return shop -> {
      ConnectorFile file = shop.connector("outbox-cdc.json");
      for (int i = 0; i < changes.length; i += 2) {
        file = file.with(changes[i], changes[i + 1]);
      }
      create(file);
    };
  }

  /** A stopped connector with the settings of 0.8.0's preset for Debezium's class. */
  private static void releasedDebezium(Installation shop) throws IOException {
    create(
        shop.connector("outbox-one-table-debezium.json")
            .without("table.include.list")
            .with("table.exclude.list", ".*\\.outbox_heartbeat")
            .with("heartbeat.action.query", "SELECT outbox_beat('billing')"));
  }

  static Fault neighbour(String tables) {
    return shop -> {
      shop.run("CREATE PUBLICATION other FOR ALL TABLES", OTHER_SLOT);
      ConnectorFile file = shop.connector("outbox-one-table-debezium.json").named("other");
      for (String key : file.keys()) {
        file =
            key.matches("(transforms|predicates|table|message|heartbeat).*")
                ? file.without(key)
                : file;
      }
      file =
          file.with("slot.name", "other")
              .with("publication.name", "other")
              .with("topic.prefix", "other");
      create(tables.isEmpty() ? file : file.with("table.include.list", tables));
    };
  }

  private static void create(ConnectorFile file) throws IOException {
    connect()
        .call(
            "POST",
            "/connectors",
            ((ObjectNode) Json.MAPPER.readTree(file.json())).put("initial_state", "STOPPED"));
    // Connect lists a connector with its status only once the worker has written that.
    Wait.require(
        "the connector to be listed",
        Installation.DEADLINE,
        () -> connect().connectors().stream().anyMatch(each -> each.name().equals(file.name())));
  }

  private static ConnectClient connect() {
    return new ConnectClient(Installation.connect().worker(0).restUrl());
  }
}
