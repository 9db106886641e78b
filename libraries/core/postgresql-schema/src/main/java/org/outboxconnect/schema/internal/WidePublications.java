package org.outboxconnect.schema.internal;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.TerminalText;

/**
 * Finds the publications that include every new table of a schema, and warns about them before a
 * migration creates tables. The warning is needed because a logical replication subscriber stops
 * when it receives a change for a table that does not exist on the subscriber. It then receives no
 * changes of other tables either.
 */
public final class WidePublications {

  private static final String OF_ALL_TABLES =
      "SELECT pubname FROM pg_catalog.pg_publication WHERE puballtables ORDER BY 1";

  /** Finds the publications of a whole schema, which exist from PostgreSQL 15 on. */
  private static final String OF_SCHEMA =
      """
      SELECT pubname FROM pg_catalog.pg_publication
      JOIN pg_catalog.pg_publication_namespace ON pnpubid = pg_publication.oid
      JOIN pg_catalog.pg_namespace ON pg_namespace.oid = pnnspid
      WHERE nspname = ?::name ORDER BY 1
      """;

  /**
   * The outbox migrations that a subscriber must not apply before its publisher. They drop tables
   * and columns whose changes the publisher can still send.
   */
  private static final List<Integer> PUBLISHER_FIRST = List.of(37, 46);

  private WidePublications() {}

  /**
   * Returns the names of the publications that would include a new table of the schema. The schema
   * need not exist yet.
   */
  public static List<String> of(Connection connection, String schema) throws SQLException {
    List<String> names =
        new ArrayList<>(Queries.query(connection, OF_ALL_TABLES, row -> row.getString(1)));
    if (connection.getMetaData().getDatabaseMajorVersion() >= 15) {
      names.addAll(Queries.query(connection, OF_SCHEMA, row -> row.getString(1), schema));
    }
    return names;
  }

  /**
   * Returns a warning if the migrations that the schema still lacks would create a table that a
   * publication includes. The caller shows the warning before it applies those migrations.
   *
   * @param installed the version of {@code part} that is installed in the schema; 0 if it is not
   *     installed
   */
  public static Optional<String> warning(
      Connection connection, SchemaPart part, String schema, int installed) throws SQLException {
    boolean createsTables =
        part.history().created(installed, part.latest()).stream()
            .anyMatch(object -> object.kind() == SchemaObject.Kind.TABLE);
    List<String> publications = createsTables ? of(connection, schema) : List.of();
    return publications.isEmpty()
        ? Optional.empty()
        : Optional.of(
            warning(publications, "the " + part, commandForSubscriber(part, schema, installed)));
  }

  /**
   * Builds the warning that these publications will include new tables. {@code subject} names what
   * the tables belong to, such as "the outbox".
   *
   * @param command the command that creates the tables on a subscriber
   */
  public static String warning(List<String> publications, String subject, String command) {
    return "Publication %s will include the new tables of %s. A PostgreSQL subscriber that lacks them stops replicating your own tables too, and a Debezium connector without an include list sends them to Kafka. [Hint: for each subscriber, first run `%s`; for Debezium, %s prints the pattern for table.exclude.list; see docs/guides/database-review.md#replicas]"
        .formatted(publications, subject, command, outboxctl("doctor --connect URL"));
  }

  /**
   * The psql command that creates the new tables on a subscriber. The tables must be empty, so that
   * a later refresh of the subscription can copy their rows from the publisher. The outbox's
   * installation script inserts a row into {@code outbox_registry}, so the command truncates that
   * table after the script.
   */
  public static String commandForSubscriber(SchemaPart part, String schema, int installed) {
    String name = Queries.identifier(schema);
    List<String> words = new ArrayList<>(List.of("psql SUBSCRIBER_URL -v ON_ERROR_STOP=1 -1"));
    if (installed == 0) {
      words.add(sql("CREATE SCHEMA IF NOT EXISTS " + name));
    }
    words.add(sql("SET search_path = " + name));
    if (installed == 0) {
      words.add("-f schema/install/%s.sql".formatted(part));
    } else {
      int omitted =
          PUBLISHER_FIRST.stream()
              .filter(version -> part == SchemaPart.OUTBOX && version > installed)
              .findFirst()
              .orElse(part.latest() + 1);
      part.history().fileNames().stream()
          .limit(omitted - 1L)
          .skip(installed)
          .forEach(file -> words.add("-f schema/migrations/%s/%s".formatted(part, file)));
    }
    if (installed == 0 && part == SchemaPart.OUTBOX) {
      words.add(sql("TRUNCATE outbox_registry"));
    }
    return String.join(" ", words);
  }

  private static String sql(String statement) {
    return "-c " + TerminalText.shellWord(statement);
  }
}
