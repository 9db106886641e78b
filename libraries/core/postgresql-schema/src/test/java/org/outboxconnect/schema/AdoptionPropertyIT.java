package org.outboxconnect.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.outboxconnect.schema.AdoptionFixture.call;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.outboxconnect.schema.GeneratedTable.Trait;

/**
 * Generated tables are adopted beside a writer. -Dadoption.seed and -Dadoption.tables vary them.
 */
@Tag("extended")
class AdoptionPropertyIT {

  private static final int TABLES = Integer.getInteger("adoption.tables", 30);
  private static final long SEED = Long.getLong("adoption.seed", 1);
  private static final int EXISTING_ROWS = 30;

  @ParameterizedTest
  @OldestInSoak
  void should_refuse_without_a_change_or_deliver_exactly_the_waiting_and_new_events(int major)
      throws Exception {
    Random seeds = new Random(SEED * 100 + major);
    int adopted = 0;
    try (AdoptionFixture app = new AdoptionFixture(major)) {
      app.run(
          "DO $$ BEGIN CREATE ROLE generated_writer; EXCEPTION WHEN duplicate_object THEN END $$",
          "ALTER DEFAULT PRIVILEGES GRANT ALL ON SEQUENCES TO generated_writer");
      for (int i = 0; i < TABLES; i++) {
        Random random = new Random(seeds.nextLong());
        GeneratedTable table = new GeneratedTable(random);
        try {
          adopted += new Run(app, table, random).check() ? 1 : 0;
        } catch (Exception | AssertionError failure) {
          throw new AssertionError("Table %d of seed %d: %s".formatted(i, SEED, table), failure);
        }
        app.run(
            "SELECT outbox_end_adoption(source_table) FROM outbox_adoptions",
            "DROP SCHEMA app CASCADE; CREATE SCHEMA app; DELETE FROM outbox");
      }
    }
    System.out.printf("Adopted %d of %d tables on PostgreSQL %d%n", adopted, TABLES, major);
    assertThat(adopted).isGreaterThanOrEqualTo(TABLES * 4 / 5);
  }

  private static final class Run {
    private final AdoptionFixture app;
    private final GeneratedTable table;
    private final Random random;
    private final Map<String, List<Integer>> expected = new TreeMap<>();
    private final AtomicInteger written = new AtomicInteger(EXISTING_ROWS);
    private final AtomicBoolean isStopped = new AtomicBoolean();

    /** The first event that was certainly written after the adoption. */
    private volatile int firstAfter = Integer.MAX_VALUE;

    Run(AdoptionFixture app, GeneratedTable table, Random random) {
      this.app = app;
      this.table = table;
      this.random = random;
    }

    boolean check() throws Exception {
      load();
      CompletableFuture<?> writer = Background.run(this::write);
      boolean isAdopted;
      try {
        awaitWrites(writer);
        isAdopted = adopt();
        firstAfter = written.get() + 2;
        awaitWrites(writer);
      } finally {
        isStopped.set(true);
        writer.get();
      }
      if (isAdopted) {
        if (table.trait == Trait.PARTITIONED) {
          app.run("UPDATE app.events SET " + table.progress.send); // the previous relay catches up
        }
        verify();
      }
      return isAdopted;
    }

    private void load() throws SQLException {
      app.run(table.create().toArray(String[]::new));
      for (int number = 1; number <= EXISTING_ROWS; number++) {
        String aggregate = "a" + random.nextInt(3);
        String fate = random.nextBoolean() ? table.progress.send : null;
        fate = fate == null && random.nextInt(3) == 0 ? table.progress.cancel : fate;
        app.run(table.write(aggregate, number));
        if (fate != null) {
          app.run("UPDATE app.events SET %s WHERE payload::text = '%d'".formatted(fate, number));
        }
      }
      for (String row :
          app.texts(
              "SELECT aggregate_id, payload FROM app.events WHERE %s ORDER BY payload::text::int"
                  .formatted(table.progress.waiting))) {
        add(expected, row);
      }
      app.run(
          table.restrict(),
          "GRANT USAGE ON SCHEMA app TO generated_writer; GRANT ALL ON app.events TO generated_writer");
    }

    private static void add(Map<String, List<Integer>> events, String row) {
      String[] fields = row.split("\\|", -1);
      events.computeIfAbsent(fields[0], key -> new ArrayList<>()).add(Integer.valueOf(fields[1]));
    }

    private Object write() throws SQLException {
      try (Connection connection = app.database.connect()) {
        if (table.trait == Trait.REPLICA_ROLE) {
          Sql.run(connection, "SET session_replication_role = replica");
        }
        Sql.run(connection, "SET ROLE generated_writer");
        while (!isStopped.get()) {
          int number = written.get() + 1;
          String aggregate = "a" + random.nextInt(3);
          Sql.run(connection, table.write(aggregate, number), "SELECT pg_sleep(0.002)");
          if (table.trait == Trait.DELETING_WRITER && number >= firstAfter) {
            Sql.run(connection, "DELETE FROM app.events WHERE payload::text = '" + number + "'");
          }
          add(expected, aggregate + "|" + number);
          written.set(number);
        }
      }
      return null;
    }

    private void awaitWrites(CompletableFuture<?> writer) {
      int target = written.get() + 10;
      await()
          .pollInterval(Duration.ofMillis(5))
          .until(() -> written.get() >= target || writer.isDone());
    }

    /** Answers questions until the table is adopted, or a refusal asks for nothing new. */
    private boolean adopt() throws SQLException {
      List<String> catalog = app.catalog();
      List<String> arguments = new ArrayList<>();
      while (true) {
        try {
          app.run(call(arguments.toArray(String[]::new)));
          return true;
        } catch (SQLException refusal) {
          assertThat(refusal.getMessage()).contains("Nothing was changed");
          assertThat(app.catalog()).isEqualTo(catalog);
          List<String> answers = new ArrayList<>(table.answers(refusal.getMessage()));
          answers.removeAll(arguments);
          if (answers.isEmpty()) {
            return false;
          }
          arguments.addAll(answers);
        }
      }
    }

    private void verify() throws SQLException {
      Map<String, List<Integer>> delivered = new TreeMap<>();
      app.texts("SELECT aggregate_id, payload FROM outbox ORDER BY position")
          .forEach(row -> add(delivered, row));
      if (table.trait == Trait.UPSERT) {
        // Until the adoption has finished, a version may replace its predecessor, as it always
        // could.
        expected.forEach((aggregate, numbers) ->
            numbers.removeIf(number ->
                number < firstAfter
                    && !number.equals(numbers.getLast())
                    && !delivered.get(aggregate).contains(number)));
      }
      assertThat(delivered).isEqualTo(expected);
      assertThat(app.problem()).isEmpty();
      assertThat(app.findings()).isEmpty();
    }
  }
}
