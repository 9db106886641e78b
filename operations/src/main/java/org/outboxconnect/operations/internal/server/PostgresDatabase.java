package org.outboxconnect.operations.internal.server;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.outboxconnect.internal.url.DatabaseUrl;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.postgresql.PGConnection;
import org.postgresql.core.BaseConnection;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.util.HostSpec;

/** One database, with a shared connection in auto-commit mode. Not thread-safe. */
public final class PostgresDatabase implements AutoCloseable {

  /** Maps the current row of a result. */
  @FunctionalInterface
  public interface RowMapper<T> {
    /** Reads the row. */
    T map(ResultSet row) throws SQLException;
  }

  private static final String SCHEMAS_WITH_TABLE =
      """
      SELECT nspname, pg_catalog.pg_table_is_visible(pg_class.oid)
      FROM pg_catalog.pg_class JOIN pg_catalog.pg_namespace ON pg_namespace.oid = relnamespace
      WHERE relname = ?::name AND relkind IN ('r', 'p') AND nspname = coalesce(?::name, nspname) ORDER BY 1
      """;

  /** Gives each connection our session settings. */
  private static final class Source extends PGSimpleDataSource {
    private static final long serialVersionUID = 1;

    @Override
    public Connection getConnection(@Nullable String user, @Nullable String password)
        throws SQLException {
      Connection opened = super.getConnection(user, password);
      try {
        SessionSettings.BASE.applyUnlessPooled(
            opened, opened.unwrap(PGConnection.class).getBackendPID());
        return opened;
      } catch (SQLException e) {
        opened.close();
        throw e;
      }
    }
  }

  private final DatabaseUrl url;
  private final @Nullable String schema;
  private final PGSimpleDataSource source = new Source();
  private @Nullable Connection connection;
  private @Nullable String offPath;

  /** Prepares to connect. If a schema is given, {@link #locate} looks only there. */
  public PostgresDatabase(DatabaseUrl url, @Nullable String schema) {
    this.url = url;
    this.schema = schema;
    source.setApplicationName("outboxctl");
    source.setTcpKeepAlive(true);
    source.setLoginTimeout(20);
    if (!url.jdbcUrl().contains("targetServerType=") && url.addresses().size() > 1) {
      source.setTargetServerType("preferPrimary");
    }
    source.setUrl(url.jdbcUrl());
    source.setUser(url.user());
    source.setPassword(url.password().isEmpty() ? null : url.password());
  }

  /** Statements with a result. */
  @FunctionalInterface
  public interface Work<T> {
    /** Runs them. */
    T run() throws SQLException;
  }

  /** For interfaces that declare no SQLException. A command reports the cause. */
  public static <T> T unchecked(Work<T> work) {
    try {
      return work.run();
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  /** The address and the login. */
  public DatabaseUrl url() {
    return url;
  }

  /** The URL's server. Of several, it is the one that a connection reaches. */
  public DatabaseUrl.Address address() throws SQLException {
    if (url.addresses().size() == 1) {
      return url.addresses().get(0);
    }
    HostSpec server = connection().unwrap(BaseConnection.class).getQueryExecutor().getHostSpec();
    return new DatabaseUrl.Address(
        server.getHost().replaceAll("[\\[\\]]", ""), String.valueOf(server.getPort()));
  }

  /** Refuses a standby, whose slots and status say nothing about the relay. */
  public void requirePrimary() throws SQLException {
    if (holds("SELECT pg_is_in_recovery()")) {
      throw CommandException.refused("The server is a standby", "connect to the primary");
    }
  }

  /** A table with its schema, quoted for SQL; null if it does not exist. */
  public @Nullable String qualify(String table) throws SQLException {
    return text(
        "SELECT format('%I.%I', nspname, relname) FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE pg_class.oid = to_regclass(?)",
        table);
  }

  /** The schemas that have a table with this name, or the one of {@code --schema}. */
  public List<String> schemasWith(String table) throws SQLException {
    return query(SCHEMAS_WITH_TABLE, row -> row.getString(1), table, schema);
  }

  /** The outbox's schema, if {@link #locate} has found it outside the search path. */
  public @Nullable String schemaOffPath() {
    return offPath;
  }

  /** Puts a schema first on the search path. */
  public void prefer(String first) throws SQLException {
    source.setCurrentSchema(
        text(
            "SELECT set_config('search_path', concat_ws(',', quote_ident(?), nullif(current_setting('search_path'), '')), false)",
            first));
  }

  /** Opens further connections, with the search path that {@link #locate} has set. */
  public DataSource dataSource() {
    return source;
  }

  /** The shared connection. Do not close it. */
  public Connection connection() throws SQLException {
    if (connection == null || connection.isClosed()) {
      connection = source.getConnection();
    }
    return connection;
  }

  /**
   * Finds the schema of one of our tables, such as {@code outbox_registry} or {@code inbox}, and
   * puts it first on the search path, so that later statements need not name it.
   *
   * @return the schema; empty if there is no such table
   */
  public Optional<String> locate(String table) throws SQLException {
    record Found(String schema, boolean visible) {}
    List<Found> all =
        query(
            SCHEMAS_WITH_TABLE,
            row -> new Found(row.getString(1), row.getBoolean(2)),
            table,
            schema);
    Optional<String> visible = all.stream().filter(Found::visible).map(Found::schema).findFirst();
    if (all.isEmpty() || visible.isPresent()) {
      return visible;
    }
    if (all.size() > 1) {
      throw CommandException.usage(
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

  /** Runs a query and maps its rows. Arguments are bound with {@code setObject}. */
  public <T> List<T> query(String sql, RowMapper<T> mapper, @Nullable Object... arguments)
      throws SQLException {
    try (PreparedStatement statement = prepare(sql, arguments);
        ResultSet rows = statement.executeQuery()) {
      List<T> result = new ArrayList<>();
      while (rows.next()) {
        result.add(mapper.map(rows));
      }
      return result;
    }
  }

  /** The first column of the first row; null if it is NULL or there is no row. */
  public @Nullable String text(String sql, @Nullable Object... arguments) throws SQLException {
    try (PreparedStatement statement = prepare(sql, arguments);
        ResultSet rows = statement.executeQuery()) {
      return rows.next() ? rows.getString(1) : null;
    }
  }

  /** The first column of the first row; 0 if it is NULL or there is no row. */
  public long number(String sql, @Nullable Object... arguments) throws SQLException {
    String text = text(sql, arguments);
    return text == null ? 0 : Long.parseLong(text);
  }

  /** Whether the first column of the first row is true. */
  public boolean holds(String sql, @Nullable Object... arguments) throws SQLException {
    return "t".equals(text(sql, arguments));
  }

  /** Runs one statement and returns the number of rows that it changed, or -1 for a query. */
  public long execute(String sql, @Nullable Object... arguments) throws SQLException {
    try (PreparedStatement statement = prepare(sql, arguments)) {
      statement.execute();
      return statement.getLargeUpdateCount();
    }
  }

  /** Runs SQL without parameters, in which a question mark has no special meaning. */
  public void executeScript(String sql) throws SQLException {
    try (Statement statement = connection().createStatement()) {
      statement.setEscapeProcessing(false);
      statement.execute(sql);
    }
  }

  private PreparedStatement prepare(String sql, @Nullable Object... arguments) throws SQLException {
    PreparedStatement statement = connection().prepareStatement(sql);
    for (int i = 0; i < arguments.length; i++) {
      statement.setObject(i + 1, arguments[i]);
    }
    return statement;
  }

  @Override
  public void close() throws SQLException {
    if (connection != null) {
      connection.close();
    }
  }
}
