package org.outboxconnect.schema;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;

/**
 * The SQL files of this jar, in the order in which they have to run.
 *
 * <p>Services hand {@code classpath:org/outboxconnect/schema/migrations/outbox} to Flyway, or the
 * files to psql; this class is for programs that set up a database without either. Immutable and
 * safe for use by many threads.
 */
public enum SchemaScripts {
  /** Table {@code outbox} and its functions; needs the privileges of their owner. */
  OUTBOX(
      "migrations/outbox",
      "V1__outbox.sql",
      "V2__housekeeping.sql",
      "V3__partitions.sql",
      "V4__polling.sql",
      "V5__registry.sql",
      "V6__slot_history.sql",
      "V7__relays.sql",
      "V8__slot_recovery.sql",
      "V9__adoption.sql",
      "V10__replay.sql",
      "V11__binary_payloads.sql",
      "V12__delivery_checks.sql",
      "V13__adoption_checks.sql",
      "V14__driver_types.sql",
      "V15__owners.sql",
      "V16__adoption_order.sql",
      "V17__discarded_events.sql",
      "V18__explicit_topics.sql",
      "V19__held_events.sql",
      "V20__exact_calls.sql",
      "V21__safety_copies.sql",
      "V22__repair_by_cause.sql",
      "V23__merged_rules.sql"),

  /** Table {@code inbox}, its housekeeping and the tables of the consumer, for its database. */
  INBOX(
      "migrations/inbox",
      "V1__inbox.sql",
      "V2__prune.sql",
      "V3__consumer.sql",
      "V4__partitions.sql",
      "V5__record.sql",
      "V6__record_checks.sql",
      "V7__first_time.sql"),

  /**
   * Roles, publication and replication slot; needs the privileges of a database administrator and
   * runs after {@link #OUTBOX}. Each script may be run again.
   */
  ADMIN("admin", "1_roles.sql", "2_publication.sql", "3_slot.sql"),

  /** The roles alone, which is all of {@link #ADMIN} that a polling relay needs. */
  ROLES("admin", "1_roles.sql");

  private final String folder;

  @SuppressWarnings("ImmutableEnumChecker") // made by List.of
  private final List<String> fileNames;

  SchemaScripts(String folder, String... fileNames) {
    this.folder = folder;
    this.fileNames = List.of(fileNames);
  }

  /**
   * One SQL file.
   *
   * @param name file name, such as {@code V1__outbox.sql}
   * @param text its whole content: plain SQL that one {@link Statement#execute(String)} can run
   */
  public record Script(String name, String text) {}

  /** Returns the scripts in the order in which they have to run. */
  public List<Script> scripts() {
    return fileNames.stream().map(name -> new Script(name, read(folder + "/" + name))).toList();
  }

  /**
   * Runs the scripts on the first schema of the connection's {@code search_path}, each in a
   * transaction of its own.
   *
   * @param connection open connection with auto-commit on: a replication slot can't be made in a
   *     transaction that has written. Used on the calling thread only, and left open
   * @throws IllegalArgumentException if auto-commit is off; nothing has been run
   * @throws SQLException if a script fails; its own changes are undone, those of the scripts before
   *     it stay
   */
  public void apply(Connection connection) throws SQLException {
    if (!connection.getAutoCommit()) {
      throw new IllegalArgumentException(
          ("Cannot run the scripts of [%s]: expected a connection with auto-commit on, found it off."
                  + " [Hint: connection.setAutoCommit(true)]")
              .formatted(folder));
    }
    try (Statement statement = connection.createStatement()) {
      statement.setEscapeProcessing(false); // braces in the scripts are JSON and no JDBC escapes
      for (Script script : scripts()) {
        statement.execute(script.text());
      }
    }
  }

  private static String read(String path) {
    try (InputStream resource = SchemaScripts.class.getResourceAsStream(path)) {
      if (resource == null) {
        throw new IllegalStateException(
            "Script [%s] is missing beside [%s]. [Hint: the jar is incomplete]"
                .formatted(path, SchemaScripts.class.getName()));
      }
      return new String(resource.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read script [%s]".formatted(path), e);
    }
  }
}
