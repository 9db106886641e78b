package org.outboxconnect.schema.internal.admin;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.Queries.RowMapper;
import org.outboxconnect.schema.internal.SchemaHistory;
import org.outboxconnect.schema.internal.SchemaObject;
import org.outboxconnect.schema.internal.SchemaPart;
import org.outboxconnect.sql.internal.UrlDataSource;
import org.outboxconnect.storeadmin.internal.StoreAdminException;

/**
 * Runs administrative statements on one PostgreSQL database. All statements share one connection,
 * which is opened on first use. Not thread-safe.
 */
public class PostgresClient implements AutoCloseable {
  private static final String SCHEMAS_WITH_TABLE =
      """
      SELECT nspname, pg_catalog.pg_table_is_visible(pg_class.oid)
      FROM pg_catalog.pg_class JOIN pg_catalog.pg_namespace ON pg_namespace.oid = relnamespace
      WHERE relname = ?::name AND relkind IN ('r', 'p', 'v') AND nspname = coalesce(?::name, nspname) ORDER BY 1
      """;

  /** A piece of work that runs SQL statements and returns a result. */
  @FunctionalInterface
  public interface Work<T> {
    /** Runs the statements, and returns their result. */
    T run() throws SQLException;
  }

  private final DataSource source;
  private final @Nullable String schema;
  private final Duration timeout;
  private @Nullable Connection connection;
  private @Nullable String offPath;

  /**
   * Creates a client without connecting.
   *
   * @param schema the only schema in which {@link #locate} looks for a table, or null to look in
   *     all schemas
   * @param timeout the time limit of one query; zero for none
   */
  public PostgresClient(DataSource source, @Nullable String schema, Duration timeout) {
    this.source = source;
    this.schema = schema;
    this.timeout = timeout;
  }

  /** The data source, for opening further connections. */
  public DataSource dataSource() {
    return source;
  }

  /** The shared connection. Do not close it. */
  public Connection connection() throws SQLException {
    if (connection == null || connection.isClosed()) {
      connection = source.getConnection();
      // Set the network timeout only if the source is a UrlDataSource, which opens a new connection
      // for this client alone. Any other data source may be a pool, whose connections must not be
      // changed.
      if (source instanceof UrlDataSource) {
        connection.setNetworkTimeout(Runnable::run, (int) timeout.multipliedBy(2).toMillis());
      }
    }
    return connection;
  }

  /**
   * Runs statements, and converts an {@link SQLException} to a {@link StoreAdminException}. The new
   * exception's message has only the first line of the error, because the other lines can reveal
   * the data of a row. The original exception is kept as the cause.
   */
  <T> T call(Work<T> work) {
    try {
      return work.run();
    } catch (SQLException e) {
      String state = String.valueOf(e.getSQLState());
      StoreAdminException.Kind kind =
          state.matches("28...|3D000")
              ? StoreAdminException.Kind.LOGIN
              : state.matches("08...|53300|57P0.")
                  ? StoreAdminException.Kind.UNREACHABLE
                  : StoreAdminException.Kind.REFUSED;
      String problem = String.valueOf(e.getMessage()).lines().findFirst().orElse("");
      throw (StoreAdminException)
          new StoreAdminException(kind, problem, "check the URL, the login and its roles")
              .initCause(e);
    }
  }

  static StoreAdminException refused(String problem, String hint) {
    return new StoreAdminException(StoreAdminException.Kind.REFUSED, problem, hint);
  }

  /**
   * Throws if an installation is too old for this release.
   *
   * @param home the installation's schema, quoted for SQL
   */
  void requireSupported(SchemaPart part, String home) {
    if (call(() -> part.isTooOld(connection(), home))) {
      throw refused(part.tooOld(home), part.upgradeHint());
    }
  }

  /** Like {@link #locate}, but returns the schema quoted for SQL. */
  Optional<String> locateQuoted(String table) throws SQLException {
    Optional<String> home = locate(table);
    return home.isEmpty() ? home : Optional.ofNullable(text("SELECT quote_ident(?)", home.get()));
  }

  /** Puts a schema first on the search path. */
  public void prefer(String first) throws SQLException {
    execute(
        "SELECT set_config('search_path', concat_ws(',', quote_ident(?), nullif(current_setting('search_path'), '')), false)",
        first);
  }

  /**
   * Returns a table's name with its schema, quoted for SQL. Returns null if the table does not
   * exist.
   */
  public @Nullable String qualify(String table) throws SQLException {
    return text(
        "SELECT format('%I.%I', nspname, relname) FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid = to_regclass(?)",
        table);
  }

  /**
   * Returns the schemas that have a table of Outbox Connect with this name. If the client was
   * created with a schema, as with outboxctl's option {@code --schema}, only that schema is
   * searched.
   */
  public List<String> schemasWith(String table) throws SQLException {
    return findOurs(table).stream().map(Found::schema).toList();
  }

  /**
   * Whether this name, looked up on the search path, refers to a table or view that a migration of
   * Outbox Connect has created.
   */
  public boolean hasOur(String table) throws SQLException {
    return findOurs(table).stream().anyMatch(Found::visible);
  }

  private record Found(String schema, boolean visible) {}

  private List<Found> findOurs(String table) throws SQLException {
    Map<String, List<SchemaObject>> named = SchemaObject.named(connection(), List.of(table));
    return query(
            SCHEMAS_WITH_TABLE,
            row -> new Found(row.getString(1), row.getBoolean(2)),
            table,
            schema)
        .stream()
        .filter(found ->
            named.getOrDefault(found.schema(), List.of()).stream().anyMatch(SchemaHistory::knows))
        .toList();
  }

  /**
   * Returns the outbox's schema if {@link #locate} has had to add that schema to the search path,
   * and null if it has not.
   */
  public @Nullable String schemaOffPath() {
    return offPath;
  }

  /**
   * Finds the schema of one of our tables, such as {@code outbox_registry} or {@code inbox}, and
   * makes sure that later statements need not name the schema. If the search path does not already
   * lead to the table, this method puts the schema first on the path.
   *
   * @return the schema; empty if there is no such table
   */
  public Optional<String> locate(String table) throws SQLException {
    List<Found> all = findOurs(table);
    Optional<String> visible = all.stream().filter(Found::visible).map(Found::schema).findFirst();
    if (all.isEmpty() || visible.isPresent()) {
      return visible;
    }
    if (all.size() > 1) {
      throw new StoreAdminException(
          StoreAdminException.Kind.INPUT,
          "Table %s exists in the schemas %s"
              .formatted(table, all.stream().map(Found::schema).toList()),
          "choose one with --schema");
    }
    prefer(all.get(0).schema());
    if (table.startsWith("outbox")) {
      offPath = all.get(0).schema();
    }
    return Optional.of(all.get(0).schema());
  }

  /** Runs a query and maps its rows. */
  public <T> List<T> query(String sql, RowMapper<T> mapper, @Nullable Object... arguments)
      throws SQLException {
    try (PreparedStatement statement = Queries.prepare(connection(), sql, arguments)) {
      statement.setQueryTimeout((int) timeout.toSeconds());
      return Queries.map(statement.executeQuery(), mapper);
    }
  }

  /** The first column of the first row; null if it is NULL or there is no row. */
  public @Nullable String text(String sql, @Nullable Object... arguments) throws SQLException {
    List<Optional<String>> rows =
        query(sql, row -> Optional.ofNullable(row.getString(1)), arguments);
    return rows.isEmpty() ? null : rows.get(0).orElse(null);
  }

  /** Runs one statement and returns the number of rows that it changed, or -1 for a query. */
  public long execute(String sql, @Nullable Object... arguments) throws SQLException {
    return Queries.run(connection(), sql, arguments);
  }

  /** Whether the first column of the first row is true. */
  public boolean holds(String sql, @Nullable Object... arguments) throws SQLException {
    return "t".equals(text(sql, arguments));
  }

  /** The first column of the first row; 0 if it is NULL or there is no row. */
  public long number(String sql, @Nullable Object... arguments) throws SQLException {
    String text = text(sql, arguments);
    return text == null ? 0 : Long.parseLong(text);
  }

  /** Runs SQL without parameters, in which a question mark has no special meaning. */
  public void executeScript(String sql) throws SQLException {
    try (Statement statement = connection().createStatement()) {
      statement.setEscapeProcessing(false);
      statement.execute(sql);
    }
  }

  @Override
  public void close() throws SQLException {
    if (connection != null) {
      connection.close();
    }
  }
}
