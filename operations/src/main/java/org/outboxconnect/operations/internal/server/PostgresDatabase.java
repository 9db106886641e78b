package org.outboxconnect.operations.internal.server;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries.RowMapper;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.outboxconnect.internal.url.DatabaseUrl;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.schema.internal.admin.PostgresClient;
import org.postgresql.PGConnection;
import org.postgresql.PGProperty;
import org.postgresql.core.BaseConnection;
import org.postgresql.ds.PGSimpleDataSource;
import org.postgresql.util.HostSpec;

/**
 * Connects to the PostgreSQL database that the option {@code --url} names, and runs the statements
 * of an {@code outboxctl} command there. Not thread-safe.
 */
public final class PostgresDatabase extends PostgresClient {

  /**
   * A data source that keeps the URL parameters that the JDBC driver does not know. {@link
   * PGSimpleDataSource} would drop those parameters, but a driver plugin or a socket factory can
   * need them.
   *
   * <p>It also applies {@link SessionSettings#BASE} to each new connection, which selects READ
   * COMMITTED and disables timeouts. Those settings are not applied behind a connection pooler.
   */
  private static final class Source extends PGSimpleDataSource {
    private static final long serialVersionUID = 1;
    private String unknown = "";

    @Override
    public void setUrl(String url) {
      super.setUrl(url);
      unknown =
          Stream.of(url.replaceFirst("^[^?]*\\??", "").split("&", -1))
              .filter(parameter -> PGProperty.forName(parameter.split("=", 2)[0]) == null)
              .collect(Collectors.joining("&"));
    }

    @Override
    public String getUrl() {
      String known = super.getUrl();
      return unknown.isEmpty() ? known : known + (known.contains("?") ? "&" : "?") + unknown;
    }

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

  private final PGSimpleDataSource source;

  /**
   * Creates the client without connecting yet. If a schema is given, {@link #locate} searches only
   * that schema for the tables of Outbox Connect.
   */
  public PostgresDatabase(DatabaseUrl url, @Nullable String schema) {
    this(url, schema, new Source());
  }

  private PostgresDatabase(DatabaseUrl url, @Nullable String schema, Source source) {
    super(source, schema, Duration.ZERO);
    this.source = source;
    this.url = url;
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

  /**
   * Whether this object's own connection, on which its queries run, goes directly to PostgreSQL
   * without a connection pooler in between. A pooler gives the driver a process ID that differs
   * from the result of {@code pg_backend_pid()}.
   */
  public boolean isUnpooled() throws SQLException {
    return holds(
        "SELECT pg_backend_pid() = ?", connection().unwrap(PGConnection.class).getBackendPID());
  }

  /**
   * Sets {@code lock_timeout} on this object's own connection. Behind a connection pooler, this
   * method does nothing, because the setting would stay on a server connection that other clients
   * use later.
   */
  public void limitLockWaits(Duration limit) throws SQLException {
    if (isUnpooled()) {
      text("SELECT set_config('lock_timeout', ?, false)", limit.toMillis() + "ms");
    }
  }

  /** Runs a query. A list of strings among the arguments is passed as an array. */
  @Override
  public <T> List<T> query(String sql, RowMapper<T> mapper, @Nullable Object... arguments)
      throws SQLException {
    @Nullable Object[] bound = arguments.clone();
    for (int i = 0; i < bound.length; i++) {
      bound[i] = bound[i] instanceof List<?> list ? list.toArray(new String[0]) : bound[i];
    }
    return super.query(sql, mapper, bound);
  }

  /** Runs a query, and returns the first column of its rows. */
  public List<String> texts(String sql, @Nullable Object... arguments) throws SQLException {
    return query(sql, row -> row.getString(1), arguments);
  }

  /** Whether the current role may read a table, and use its schema. False if there is none. */
  public boolean mayRead(String schema, String table) throws SQLException {
    return holds(
        "SELECT has_schema_privilege(relnamespace, 'USAGE') AND has_table_privilege(oid, 'SELECT') FROM pg_class WHERE relnamespace = quote_ident(?)::regnamespace AND relname = ?",
        schema,
        table);
  }

  /** Returns the database's address and credentials. */
  public DatabaseUrl url() {
    return url;
  }

  /**
   * Returns the address of the URL's server. If the URL lists several servers, returns the address
   * of the server that the connection has reached.
   */
  public DatabaseUrl.Address address() throws SQLException {
    if (url.addresses().size() == 1) {
      return url.addresses().get(0);
    }
    HostSpec server = connection().unwrap(BaseConnection.class).getQueryExecutor().getHostSpec();
    return new DatabaseUrl.Address(
        server.getHost().replaceAll("[\\[\\]]", ""), String.valueOf(server.getPort()));
  }

  /**
   * Refuses the command if the server is a standby, because the slots and the status of a standby
   * say nothing about the relay.
   */
  public void requirePrimary() throws SQLException {
    if (holds("SELECT pg_is_in_recovery()")) {
      throw CommandException.refused("The server is a standby", "connect to the primary");
    }
  }

  /**
   * Puts a schema first on the search path. The change applies to this object's own connection, and
   * to the connections that are opened later through {@link #dataSource}.
   */
  @Override
  public void prefer(String first) throws SQLException {
    super.prefer(first);
    source.setCurrentSchema(text("SHOW search_path"));
  }
}
