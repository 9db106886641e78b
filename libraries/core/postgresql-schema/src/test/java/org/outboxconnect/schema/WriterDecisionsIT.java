package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Changes each input of the writer's check at a random moment, in a database with today's schema
 * and in one with that of 0.7.0, and compares what their long-lived sessions decide. {@code -Dseed}
 * chooses other moments, another order and other forms of the write function.
 */
@Tag("extended")
class WriterDecisionsIT {

  private static final int RELEASED_MIGRATIONS = 28;
  private static final long SEED = Long.getLong("seed", 1);
  private static final String UNTIL_NEXT_SECOND =
      "SELECT pg_sleep(1 - extract(epoch FROM clock_timestamp())::numeric % 1)";

  private enum Decision {
    DELETES_ROW,
    COPIES,
    KEEPS_ROW
  }

  @ParameterizedTest(name = "PostgreSQL {0}, copy after {1}")
  @CsvSource({"18, default", "18, 0s", "15, 0s", "14, default"})
  void should_decide_as_the_released_writer_and_no_later(int major, String copyAfter)
      throws SQLException {
    Random random = new Random(SEED * 100 + major);
    List<CheckInput> inputs = new ArrayList<>(CheckInput.all());
    inputs.removeIf(input -> input.sinceMajor() > major);
    Collections.shuffle(inputs, random);
    Decision usual = copyAfter.equals("0s") ? Decision.COPIES : Decision.DELETES_ROW;

    try (Side released = new Side(major, "released", RELEASED_MIGRATIONS);
        Side current = new Side(major, "current", SchemaScripts.OUTBOX.scripts().size())) {
      for (CheckInput input : inputs) {
        String step = "%s, seed %d".formatted(input.name(), SEED);
        boolean isRowForm = random.nextBoolean();
        released.reset(copyAfter);
        current.reset(copyAfter);
        current.run("SELECT pg_sleep(%s)".formatted(random.nextDouble() / 2));

        // Today's writer caches its check first and is asked last, so it has no excuse to be later.
        assertThat(current.write(isRowForm)).as("before: %s", step).isEqualTo(usual);
        assertThat(released.write(isRowForm)).as("before: %s", step).isEqualTo(usual);
        current.apply(input);
        released.apply(input);
        Decision releasedAtOnce = released.write(isRowForm);
        Decision currentAtOnce = current.write(isRowForm);
        current.run(UNTIL_NEXT_SECOND);

        Decision right = expected(input, major, usual);
        boolean endsCopying = usual == Decision.COPIES && right == Decision.DELETES_ROW;
        assertThat(released.write(isRowForm)).as("0.7.0: %s", step).isEqualTo(right);
        if (endsCopying) {
          assertThat(current.write(isRowForm)).as(step).isIn(right, Decision.COPIES);
          current.ageAnswerToCopy();
        } else if (releasedAtOnce == right) {
          assertThat(currentAtOnce).as("at once: %s", step).isEqualTo(right);
        }
        assertThat(current.write(isRowForm)).as(step).isEqualTo(right);
      }
    }
  }

  private static Decision expected(CheckInput input, int major, Decision usual) {
    return switch (input.effect()) {
      case KEEPS_ROW -> Decision.KEEPS_ROW;
      case KEEPS_ROW_BEFORE_18 -> major < 18 ? Decision.KEEPS_ROW : usual;
      case COPIES -> Decision.COPIES;
      case DOES_NOT_COPY -> Decision.DELETES_ROW;
    };
  }

  /** One database with its slot, and the session of a writer. */
  private static final class Side implements AutoCloseable {

    private final String slot;
    private final int major;
    private final TestDatabase database;
    private final Connection writer;

    Side(int major, String name, int migrations) throws SQLException {
      this.major = major;
      slot = name + "_writer";
      database = TestDatabase.empty(major);
      for (SchemaScripts.Script script : SchemaScripts.OUTBOX.scripts().subList(0, migrations)) {
        database.run(script.text());
      }
      run("SELECT outbox_create('public', 'outbox', 'NAME', 'NAME')");
      database.run(SchemaScripts.ADMIN.scripts().get(0).text());
      writer = database.connectAs("outbox_writer");
    }

    void run(String... statements) throws SQLException {
      for (String sql : statements) {
        database.run(sql.replace("NAME", slot));
      }
    }

    void apply(CheckInput input) throws SQLException {
      run(input.statements().toArray(String[]::new));
    }

    /** Makes the outbox healthy, with a slot that has been read, so that checks are cached. */
    void reset(String copyAfter) throws SQLException {
      removeSlotAndSettings();
      run(
          "DROP PUBLICATION IF EXISTS NAME",
          "CREATE PUBLICATION NAME FOR TABLE outbox, outbox_heartbeat WITH (publish = 'insert')",
          "TRUNCATE outbox, outbox_fallback, outbox_copies, outbox_copying, outbox_slots, outbox_reads",
          "SELECT pg_create_logical_replication_slot('NAME', 'pgoutput')",
          "SELECT outbox_set_relay('cdc'), outbox_set_copy_after('%s')".formatted(copyAfter),
          "INSERT INTO outbox_slots (slot_name, decodable_with) SELECT pubname, oid FROM pg_publication",
          "SELECT outbox_beat('NAME', now()) FROM set_config('outbox.healthy_age', '25 s', true)",
          "SELECT count(*) FROM pg_logical_slot_get_binary_changes('NAME', NULL, NULL, 'proto_version', '1', 'publication_names', 'NAME')");
      Sql.run(writer, "RESET ALL");
    }

    private void removeSlotAndSettings() throws SQLException {
      run(
          "ALTER SYSTEM RESET max_slot_wal_keep_size",
          major < 18 ? "SELECT" : "ALTER SYSTEM RESET idle_replication_slot_timeout",
          "SELECT pg_reload_conf()",
          "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = 'NAME'");
    }

    Decision write(boolean isRowForm) throws SQLException {
      UUID id = UUID.randomUUID();
      String call =
          isRowForm
              ? "SELECT outbox_write('o', 'b', 'E', '1', id => '%s')"
              : "SELECT outbox_write('{%s}'::uuid[], '{o}', '{b}', '{E}', '{1}', '{NULL}')";
      Sql.run(writer, call.formatted(id));
      if (!database.texts("SELECT FROM outbox WHERE id = '%s'".formatted(id)).isEmpty()) {
        return Decision.KEEPS_ROW;
      }
      return database
              .texts("SELECT FROM outbox_copies WHERE event_id = '%s'".formatted(id))
              .isEmpty()
          ? Decision.DELETES_ROW
          : Decision.COPIES;
    }

    /** Lets the session believe that a minute has passed since it decided to copy. */
    void ageAnswerToCopy() throws SQLException {
      for (String setting :
          database.texts(
              "SELECT setting || '_at' FROM outbox_template_copy_setting('outbox') AS setting WHERE setting IS NOT NULL")) {
        Sql.texts(
            writer,
            "SELECT set_config(?, (current_setting(?)::bigint - 60)::text, false)",
            setting,
            setting);
        run(UNTIL_NEXT_SECOND);
      }
    }

    @Override
    public void close() throws SQLException {
      writer.close();
      removeSlotAndSettings();
      database.close();
    }
  }
}
