package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** The same random events give the same results through the row form and the array form. */
@Tag("ci")
class BothFormsIT {

  private static final long SEED = Long.getLong("seed", 28);
  private static final int EVENTS = 90;

  private static final String ROW_FORM =
      "SELECT %s(?::text, ?::text, ?::text, ?::jsonb, ?::jsonb, ?::uuid)";
  private static final String ARRAY_FORM =
      "SELECT (%s(aggregate_types => ARRAY[?::text], aggregate_ids => ARRAY[?::text], event_types => ARRAY[?::text],"
          + " payloads => ARRAY[?::text], headers => ARRAY[?::text], ids => ARRAY[?::uuid]))[1]";

  private static final String STORED =
      """
      SELECT concat('row ', to_jsonb(outbox) - 'created_at' - 'published_at', published_at IS NULL) FROM outbox
      UNION ALL SELECT concat('fallback ', position, id, shard_hash, retained) FROM outbox_fallback
      UNION ALL SELECT concat('copy ', shard, event_id, event) FROM outbox_copies
      """;

  /** Both the inserts and the messages, without the times of their transactions. */
  private static final String DECODED =
      """
      SELECT concat(CASE chr(get_byte(data, 0)) WHEN 'I' THEN 'insert ' ELSE 'message ' END,
                    encode(substr(data, CASE chr(get_byte(data, 0)) WHEN 'I' THEN 2 ELSE 11 END), 'escape'))
      FROM pg_replication_slots, pg_logical_slot_get_binary_changes(
        slot_name, NULL, NULL, 'proto_version', '1', 'publication_names', 'outbox', 'messages', 'true')
      WHERE database = current_database() AND chr(get_byte(data, 0)) IN ('I', 'M')
      """;

  enum Setup {
    PLAIN("insert |message "),
    COPIES(
        "copy ",
        "SELECT outbox_set_copy_after('0s')",
        "SELECT outbox_beat() FROM set_config('outbox.healthy_age', '25 s', true)"),
    MISSING_SLOT("fallback ", "SELECT pg_drop_replication_slot('outbox')"),
    POLLING("row ", "SELECT outbox_set_relay('polling')"),
    RETIRED(
        "fallback ", "UPDATE outbox_registry SET retired_after = 0", "SELECT outbox_regenerate()"),
    TOPICS_AND_BINARY(
        "insert .*\"topic\": \"orders\"",
        "SELECT outbox_allow_binary(), outbox_allow_topics('{orders, audit.*}')"),
    TRIGGER(
        "error 27000",
        """
        CREATE FUNCTION meddle() RETURNS trigger LANGUAGE plpgsql AS $$
        BEGIN
          IF NEW.aggregate_id = 'b' THEN RETURN NULL; END IF;
          NEW.event_type := upper(NEW.event_type);
          RETURN NEW;
        END $$""",
        "CREATE TRIGGER meddle BEFORE INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION meddle()"),
    INHERITING_TABLE(
        "error 27000.*only 2",
        "CREATE TABLE archive () INHERITS (outbox)",
        "INSERT INTO archive (id, aggregate_type, aggregate_id, event_type, payload, position)"
            + " SELECT gen_random_uuid(), 'order', 'old', 'Placed', '{}', -n FROM generate_series(1, 9) AS n"),
    CHANGED_CONSTRAINTS(
        "error 23514.*own_rule",
        "ALTER TABLE outbox DROP CONSTRAINT outbox_event_type_not_blank",
        "ALTER TABLE outbox ADD CONSTRAINT own_rule CHECK (aggregate_id NOT IN ('b', '{{id}}') AND created_at <= now() AND position > 0)",
        "SELECT outbox_regenerate()");

    /** Some result begins with it, which proves that the setup had its effect. */
    final String evidence;

    final String statements;

    Setup(String evidence, String... statements) {
      this.evidence = evidence;
      this.statements = String.join(";\n", statements);
    }
  }

  @ParameterizedTest
  @EnumSource
  void should_give_the_same_rows_messages_copies_and_errors(Setup setup) throws SQLException {
    try (TestDatabase database = TestDatabase.withOutboxAndSlot(SharedPostgres.majors().get(0))) {
      database.run(
          "SELECT outbox_set_relay('cdc', messages => true)",
          // Sessions cache their check only for a slot that has been read.
          "SELECT outbox_write('order', 'first', 'Placed', '{}')",
          DECODED,
          setup.statements);

      List<String> ofRows = results(database, ROW_FORM);

      assertThat(ofRows).as("seed %d", SEED).isEqualTo(results(database, ARRAY_FORM));
      for (String evidence : List.of(setup.evidence, "error 25006", "error 23514", "returned ")) {
        assertThat(ofRows).anyMatch(result -> result.matches("(?s)(" + evidence + ").*"), evidence);
      }
    }
  }

  private static List<String> results(TestDatabase database, String form) throws SQLException {
    database.run("TRUNCATE ONLY outbox, outbox_fallback, outbox_copies RESTART IDENTITY", DECODED);
    List<String> results = new ArrayList<>();
    Random random = new Random(SEED);
    try (Connection writer = database.connectAs("outbox_writer")) {
      for (int i = 0; i < EVENTS; i++) {
        results.add(write(writer, form, random));
      }
    }
    results.addAll(database.texts(DECODED));
    database.texts(STORED).stream().map(BothFormsIT::withoutChance).sorted().forEach(results::add);
    return results.stream().map(BothFormsIT::withoutChance).toList();
  }

  private static String write(Connection writer, String form, Random random) throws SQLException {
    String function = anyOf(random, "outbox_write", "outbox_append", "outbox_emit", "outbox_emit");
    Object[] event = {
      rarely(random, "order", "a b", "", null),
      anyOf(random, "a", "b", "ä 'ö' \"\\", rarely(random, "c", " ", null)),
      rarely(random, "Placed", " ", null),
      anyOf(
          random,
          "{\"b\":1.0,  \"a\": [\"\\n\"]}",
          "{\"topic\": \"orders\", \"json\": 1}",
          "null",
          rarely(random, "7", "{\"json\": \"" + "x".repeat(900_400) + "\"}", null)),
      anyOf(
          random,
          "{}",
          null,
          "{\"a\": \"__connect.outbox.topic\"}",
          routed(
              anyOf(
                  random,
                  "\"orders\"",
                  "\"orders\"",
                  "\"audit.a\"",
                  "\"audit.a b\"",
                  "\"x\"",
                  "null")),
          rarely(
              random,
              "{\"traceparent\": \"00\"}",
              "{\"__connect.outbox.payload\": \"bytes\"}",
              "{\"eventId\": 1}",
              "[\"__connect.outbox.topic\"]",
              "null")),
      // Some repeat, which a row that stays does not allow.
      anyOf(random, null, new UUID(0, random.nextInt(EVENTS)).toString())
    };
    Sql.run(
        writer,
        "BEGIN "
            + anyOf(
                random,
                "",
                "",
                "",
                "ISOLATION LEVEL SERIALIZABLE",
                "ISOLATION LEVEL SERIALIZABLE",
                "READ ONLY"));
    try {
      return "returned " + Sql.texts(writer, form.formatted(function), event);
    } catch (PSQLException refusal) {
      ServerErrorMessage error = refusal.getServerErrorMessage();
      return "error %s %s"
          .formatted(
              refusal.getSQLState(),
              Arrays.asList(
                  error.getMessage(), error.getHint(), error.getColumn(), error.getConstraint()));
    } finally {
      Sql.run(writer, "COMMIT");
    }
  }

  private static String routed(String topic) {
    return "{\"__connect.outbox.payload\": \"bytes\", \"__connect.outbox.topic\": %s}"
        .formatted(topic);
  }

  private static String anyOf(Random random, String... choices) {
    return choices[random.nextInt(choices.length)];
  }

  /** The first choice, and sometimes any. */
  private static String rarely(Random random, String... choices) {
    return random.nextInt(5) > 0 ? choices[0] : anyOf(random, choices);
  }

  /** Replaces generated IDs, and times with the length that precedes them in a decoded row. */
  private static String withoutChance(String result) {
    return result
        .replaceAll("\\w{8}-\\w{4}-7\\w{3}-\\w{4}-\\w{12}", "NEW_ID")
        .replaceAll("(?s).\\d{4}-\\d\\d-\\d\\d[ T][\\d:.]+[+-][\\d:]+", "TIME");
  }
}
