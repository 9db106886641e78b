package org.outboxconnect.simulation;

import static org.outboxconnect.simulation.Ledger.require;

import java.sql.SQLException;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Applies each step to the model and then to PostgreSQL, and requires equal results and states. */
final class Comparison {

  /** Later than the real time, because the schema expects {@code now()} not to be in the future. */
  private static final Instant START = Instant.parse("2100-01-01T00:00:00Z");

  interface Query<T> {
    T ask(ComparedDatabase database) throws SQLException;
  }

  interface Command {
    void apply(ComparedDatabase database) throws SQLException;
  }

  private final Schedule schedule;
  private final ComparedDatabase model;
  private final ComparedDatabase postgres;
  private long micros = TimeUnit.SECONDS.toMicros(START.getEpochSecond());

  Comparison(Schedule schedule, ComparedDatabase model, ComparedDatabase postgres) {
    this.schedule = schedule;
    this.model = model;
    this.postgres = postgres;
  }

  /** The time of the last step. */
  long micros() {
    return micros;
  }

  void moveClock(int seconds) {
    schedule.note("move the clock by " + seconds + " seconds");
    micros += TimeUnit.SECONDS.toMicros(seconds);
  }

  void run(String step, Command command) {
    call(
        step,
        database -> {
          command.apply(database);
          return "done";
        });
  }

  void call(String step, Query<?> query) {
    // The extra microsecond keeps the times distinct after the clock was set back.
    micros += MemoryCopies.CACHE_MICROS + 1;
    schedule.note(micros + ": " + step);
    Object result =
        agreed(
            database -> {
              database.setClock(micros);
              return query.ask(database);
            });
    schedule.note("  " + result + ", " + agreed(ComparedDatabase::state));
  }

  private <T> T agreed(Query<T> query) {
    Map<ComparedDatabase, T> answers = askEach(query);
    require(
        answers.get(model).equals(answers.get(postgres)),
        "The model has %s, but PostgreSQL has %s",
        answers.get(model),
        answers.get(postgres));
    return answers.get(model);
  }

  /** For answers that may differ, such as LSNs. */
  <T> Map<ComparedDatabase, T> askEach(Query<T> query) {
    try {
      return Map.of(model, query.ask(model), postgres, query.ask(postgres));
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
