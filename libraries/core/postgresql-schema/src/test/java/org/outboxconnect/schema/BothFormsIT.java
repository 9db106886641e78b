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
      """;

  /** The inserts, without the times of their transactions. */
  private static final String DECODED =
      """
      SELECT concat('insert ', encode(substr(data, 2), 'escape'))
      FROM pg_replication_slots, pg_logical_slot_get_binary_changes(
        slot_name, NULL, NULL, 'proto_version', '1', 'publication_names', 'outbox')
      WHERE database = current_database() AND chr(get_byte(data, 0)) = 'I'
      """;

  enum Setup {
    PLAIN("insert .*__outbox.eventId"),
    MISSING_SLOT("row ", "SELECT pg_drop_replication_slot('outbox')"),
    POLLING("row ", "SELECT outbox_set_relay('polling')"),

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
        END $$\
        """,
        "CREATE TRIGGER meddle BEFORE INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION meddle()"),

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
  void should_give_the_same_rows_changes_and_errors(Setup setup) throws SQLException {
    try (TestDatabase database = TestDatabase.withOutboxAndSlot(SharedPostgres.majors().get(0))) {
      database.run("SELECT outbox_set_relay('cdc')", setup.statements);

      List<String> ofRows = results(database, ROW_FORM);

      assertThat(ofRows).as("seed %d", SEED).isEqualTo(results(database, ARRAY_FORM));
      for (String evidence : List.of(setup.evidence, "error 25006", "error 23514", "returned ")) {
        assertThat(ofRows).anyMatch(result -> result.matches("(?s)(" + evidence + ").*"), evidence);
      }
    }
  }

  private static List<String> results(TestDatabase database, String form) throws SQLException {
    database.removeRows("TRUNCATE outbox RESTART IDENTITY");
    database.run(DECODED);
    List<String> results = new ArrayList<>();
    Random random = new Random(SEED);
    try (Connection writer = database.connectAs("outbox_writer")) {
      for (int i = 0; i < EVENTS; i++) {
        // A reused ID costs the array form one more position, so only the tens are compared.
        database.run("SELECT setval('outbox_position_seq', %d)".formatted(7_770_000 + 10 * i));
        results.add(write(writer, form, random));
      }
    }
    results.addAll(database.texts(DECODED));
    database.texts(STORED).stream().map(BothFormsIT::withoutChance).sorted().forEach(results::add);
    return results.stream().map(BothFormsIT::withoutChance).toList();
  }

  private static String write(Connection writer, String form, Random random) throws SQLException {
    String function = anyOf(random, "outbox_write", "outbox_append", "outbox_write");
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
      // Some repeat, which only a transient event may do.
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

  /**
   * Replaces the kind of statement, generated IDs, and times with their length in a decoded row.
   */
  private static String withoutChance(String result) {
    return result
        .replace("cannot execute SELECT", "cannot execute INSERT")
        .replaceAll("\\w{8}-\\w{4}-7\\w{3}-\\w{4}-\\w{12}", "NEW_ID")
        .replaceAll("(?s).\\d{4}-\\d\\d-\\d\\d[ T][\\d:.]+[+-][\\d:]+", "TIME")
        .replaceAll("(777\\d{3})\\d", "$1x");
  }
}
