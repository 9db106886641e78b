package org.outboxconnect.sql.internal;

import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.sql.SqlDialect;
import org.outboxconnect.sql.SqlFailure;
import org.outboxconnect.storeadmin.Finding;

/** The dialect of MySQL or MariaDB, through either of their drivers. */
record MySqlDialect(boolean isMariaDb) implements SqlDialect {

  private static final String SETTINGS =
      "SELECT @@read_only + 0, @@innodb_flush_log_at_trx_commit, @@log_bin + 0, @@sync_binlog, @@character_set_results";
  private static final Pattern OPTIONS =
      Pattern.compile("(?m)^\\).*? ENGINE=(\\w+).*? CHARSET=(\\w+)(?: COLLATE=(\\w+))?");

  @Override
  public boolean supports(DatabaseMetaData database) throws SQLException {
    String product = database.getDatabaseProductName();
    return ("MySQL".equals(product) || "MariaDB".equals(product))
        && isMariaDb
            == (product.equals("MariaDB")
                || database.getDatabaseProductVersion().contains("MariaDB"));
  }

  /**
   * Computes the time from UTC_TIMESTAMP. UNIX_TIMESTAMP is not used, because it would be ambiguous
   * during the hour that repeats when daylight saving time ends.
   */
  @Override
  public String nowMicros() {
    return "TIMESTAMPDIFF(MICROSECOND, '1970-01-01', UTC_TIMESTAMP(6))";
  }

  @Override
  public String bucketOf(String column) {
    return "MOD(CRC32(" + column + "), 64)";
  }

  /**
   * Returns LONGTEXT. The alternatives can change the data: the type JSON would round numbers, and
   * TEXT silently truncates a long value unless sql_mode is strict.
   */
  @Override
  public String longTextType() {
    return "LONGTEXT";
  }

  @Override
  public String positionType() {
    return "BIGINT NOT NULL AUTO_INCREMENT PRIMARY KEY";
  }

  @Override
  public Optional<String> generatedInteger(String expression) {
    return Optional.of("INTEGER GENERATED ALWAYS AS (" + expression + ") VIRTUAL");
  }

  @Override
  public String tableOptions() {
    return " ENGINE=InnoDB ROW_FORMAT=DYNAMIC DEFAULT CHARSET=utf8mb4 COLLATE=" + collation();
  }

  /**
   * The binary collation of the tables. It is not utf8mb4_bin, which would ignore trailing spaces.
   */
  private String collation() {
    return isMariaDb ? "utf8mb4_nopad_bin" : "utf8mb4_0900_bin";
  }

  /**
   * Returns a condition that uses UNHEX to check that the text consists of exactly this many
   * hexadecimal digits. The condition is part of a CHECK constraint of the outbox table. It has to
   * be cheap, because the server also evaluates that constraint each time a row is marked as
   * published.
   */
  @Override
  public String isHex(String text, int digits) {
    return "COALESCE(LENGTH(UNHEX(%s)), 0) = %s AND LENGTH(%1$s) = %s"
        .formatted(text, digits / 2, digits);
  }

  @Override
  public String forShare() {
    return "LOCK IN SHARE MODE";
  }

  @Override
  public String limit(long rows) {
    return "LIMIT " + rows;
  }

  /**
   * Forces MySQL to use the given index. With a plan that MySQL chose itself, the statement could
   * read all published rows, or wait for a writer's uncommitted row.
   */
  @Override
  public String usingIndex(String table, @Nullable String index) {
    return "%s FORCE INDEX (%s)".formatted(table, index == null ? "PRIMARY" : index);
  }

  /**
   * Orders unpublished rows by {@code position} alone. With the default order, {@code published_at,
   * position}, MySQL would sort the whole backlog for each batch.
   */
  @Override
  public String unpublishedOrder() {
    return "position";
  }

  /**
   * Binds non-ASCII text as UTF-8 bytes. If the text were bound as a string, it would be converted
   * to the connection's character set, and each character that the set lacks would become a
   * question mark.
   */
  @Override
  public void setText(PreparedStatement statement, int index, String text) throws SQLException {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    if (bytes.length == text.length()) {
      statement.setString(index, text);
    } else {
      statement.setBytes(index, bytes);
    }
  }

  @Override
  public SqlFailure classify(SQLException error) {
    if (error.getErrorCode() <= 0
        && String.valueOf(error.getMessage()).contains("max_allowed_packet")) {
      // The driver itself has refused to send the statement, so there is no server error code.
      return SqlFailure.TOO_LARGE;
    }
    return switch (error.getErrorCode()) {
      case 1062 -> SqlFailure.DUPLICATE_KEY;
      case 1050, 1060, 1061 -> SqlFailure.ALREADY_EXISTS;
      case 1142, 1143, 1227 -> SqlFailure.DENIED;
      case 1205 -> SqlFailure.LOCK_TIMEOUT;
      case 1020, 1213 -> SqlFailure.CONFLICT;
      case 1290, 1792, 1836 -> SqlFailure.READ_ONLY;
      case 1153 -> SqlFailure.TOO_LARGE;
      case 1044, 1045, 1046, 1049, 1130 -> SqlFailure.LOGIN;
      // Too many connections, a full disk, a shutdown, or a killed statement or connection.
      case 1021, 1040, 1053, 1114, 1203, 1226, 1317, 1927, 4031 -> SqlFailure.UNAVAILABLE;
      default -> SqlFailure.of(error);
    };
  }

  @Override
  public List<Finding> check(Connection connection, List<String> tables) throws SQLException {
    Sql sql = new Sql(connection, this);
    List<Finding> findings =
        new ArrayList<>(sql.query(SETTINGS, MySqlDialect::checkSettings).get(0));
    for (String name : tables) {
      try {
        findings.addAll(checkTable(sql, Table.parse(name)));
      } catch (SQLException e) {
        if (SqlFailure.of(e) != SqlFailure.MISSING_TABLE && SqlFailure.of(e) != SqlFailure.DENIED) {
          // Rethrow the error, unless it is about a missing table or a missing privilege. Those two
          // problems are reported later, when the table is used.
          throw e;
        }
      }
    }
    return findings;
  }

  private static List<Finding> checkSettings(ResultSet row) throws SQLException {
    List<Finding> findings = new ArrayList<>();
    if (row.getInt(1) != 0) {
      findings.add(
          new Finding(
              true,
              Sql.READ_ONLY_RULE,
              "read_only",
              "The server is read-only, as a replica is",
              "Events cannot be written or marked here",
              "connect to the primary"));
    }
    String lost =
        "A crash of the machine can undo commits whose events are published or whose Kafka offsets are committed";
    // Commits are durable if innodb_flush_log_at_trx_commit is 1. They are also durable with
    // MariaDB's value 3, which flushes even more often.
    if (row.getInt(2) != 1 && row.getInt(2) != 3) {
      findings.add(
          new Finding(
              false,
              "commits-not-durable",
              "innodb_flush_log_at_trx_commit",
              "innodb_flush_log_at_trx_commit is " + row.getInt(2),
              lost,
              "set it to 1"));
    }
    if (row.getInt(3) != 0 && row.getInt(4) != 1) {
      findings.add(
          new Finding(
              false,
              "commits-not-durable",
              "sync_binlog",
              "sync_binlog is " + row.getInt(4),
              lost,
              "set it to 1"));
    }
    String results = row.getString(5);
    if (results != null && !results.matches("|utf8mb4|binary")) {
      findings.add(
          new Finding(
              true,
              "character-set",
              "character_set_results",
              "The connection reads text as " + results,
              "Other characters would become question marks",
              "remove the character set from the JDBC URL and the pool's settings"));
    }
    return findings;
  }

  /**
   * Checks a table's engine and collation with SHOW CREATE TABLE. It does not query
   * information_schema, because that query would make the caller's transaction take its read
   * snapshot.
   */
  private List<Finding> checkTable(Sql sql, Table table) throws SQLException {
    Matcher options = OPTIONS.matcher(definition(sql, table));
    if (!options.find()) {
      // With an sql_mode such as ANSI, SHOW CREATE TABLE omits the table options. Ask again with
      // an empty sql_mode.
      String mode = sql.query("SELECT @@SESSION.sql_mode", row -> row.getString(1)).get(0);
      sql.update("SET SESSION sql_mode = ''");
      try {
        options.reset(definition(sql, table));
      } finally {
        sql.update("SET SESSION sql_mode = ?", mode);
      }
    }
    return options.find(0)
        ? checkTable(
            table.toString(),
            options.group(1),
            Objects.toString(options.group(3), "of character set " + options.group(2)))
        : checkTable(table.toString(), null, null);
  }

  private static String definition(Sql sql, Table table) throws SQLException {
    return sql.query("SHOW CREATE TABLE " + table, row -> row.getString(2)).get(0);
  }

  private List<Finding> checkTable(
      String table, @Nullable String engine, @Nullable String collation) {
    if (!"InnoDB".equals(engine)) {
      return List.of(
          new Finding(
              true,
              "table-engine",
              table,
              "Table %s uses the engine %s".formatted(table, engine),
              "Its rows would survive a rollback",
              "run ALTER TABLE %s ENGINE=InnoDB".formatted(table)));
    } else if (!collation().equals(collation)) {
      return List.of(
          new Finding(
              true,
              "table-collation",
              table,
              "Table %s has the collation %s".formatted(table, collation),
              "Different names could count as one, or lose characters",
              "run ALTER TABLE %s CONVERT TO CHARACTER SET utf8mb4 COLLATE %s"
                  .formatted(table, collation())));
    }
    return List.of();
  }

  /**
   * Finds the application's own tables that are not transactional. A rollback would undo a
   * transaction's events, but not its changes to such a table.
   */
  List<Finding> checkOtherTables(Sql sql) throws SQLException {
    return sql.query(
        "SELECT table_name, engine FROM information_schema.tables JOIN information_schema.engines USING (engine) WHERE table_schema = DATABASE() AND transactions = 'NO' ORDER BY 1 LIMIT 100",
        row ->
            new Finding(
                false,
                "table-engine",
                row.getString(1),
                "Table %s uses the engine %s".formatted(row.getString(1), row.getString(2)),
                "Its changes stay when their transaction and its events roll back",
                "convert it to InnoDB"));
  }
}
