package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSettings;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the polling relay access to an outbox table in PostgreSQL. The relay does its work in a
 * {@link PostgresSession}. That session holds advisory locks on the buckets that the relay owns,
 * and marks events as published by setting {@code published_at}. A <i>bucket</i> is one of the 64
 * groups into which the aggregates are divided.
 */
public final class PostgresStore implements OutboxStore {

  /**
   * How often a session checks that the table is still usable. Between checks, each read continues
   * where the previous read ended. After a check, the session starts at the beginning of the table
   * again, in order to find any unpublished rows that lie before that point. While events have to
   * wait, for example for an unavailable topic, the session starts over less often, because it
   * would have to scan the waiting events each time.
   */
  public static final Duration CHECK_INTERVAL = Duration.ofSeconds(10);

  private static final Logger LOG = LoggerFactory.getLogger(PostgresStore.class);

  final Endpoint endpoint;
  final StoreSettings settings;
  final boolean carriesBytes;
  final Duration checkInterval;
  private final Reports reports;

  /**
   * Creates the store without connecting.
   *
   * @param carriesBytes whether the connector or the embedded relay can send binary payloads and
   *     tombstones
   */
  public PostgresStore(
      Endpoint endpoint,
      StoreSettings settings,
      boolean carriesBytes,
      Reports reports,
      Duration checkInterval) {
    this.endpoint = endpoint;
    this.settings = settings;
    this.carriesBytes = carriesBytes;
    this.reports = reports;
    this.checkInterval = checkInterval;
  }

  @Override
  public PostgresSession open() throws StoreException {
    Connection connection = null;
    try {
      connection = endpoint.open(settings.listens());
      PostgresSession session = new PostgresSession(this, connection, prepare(connection));
      connection = null;
      return session;
    } catch (SQLException e) {
      throw Problem.failureOf(e);
    } finally {
      if (connection != null) {
        Jdbc.close(connection);
      }
    }
  }

  private OutboxTable prepare(Connection connection) throws SQLException {
    if (PoolerCheck.isPooled(connection, endpoint, settings)) {
      throw new UnusableTableException(PoolerCheck.problem(endpoint));
    }
    SessionOptions.apply(
        connection,
        settings.sessionTimeout(),
        Endpoint.APPLICATION + (endpoint.instance() == null ? "" : " " + endpoint.instance()));
    List<Problem> problems = TableCheck.problems(connection, settings);
    if (!problems.isEmpty()) {
      throw new UnusableTableException(problems.get(0));
    }
    OutboxTable table =
        OutboxTable.find(connection, settings.table())
            .orElseThrow(() -> new UnusableTableException(TableCheck.NO_TABLE));
    if (settings.listens()) {
      Queries.run(connection, "LISTEN \"%s\"".formatted(table.channel()));
    }
    reports.setOutbox(table.oid());
    return table;
  }

  /**
   * Returns the problems that would keep a Connect task from opening a session. This method changes
   * nothing in the database.
   */
  public List<Problem> problems() {
    try (Connection connection = endpoint.open(settings.listens())) {
      return PoolerCheck.isPooled(connection, endpoint, settings)
          ? List.of(PoolerCheck.problem(endpoint))
          : TableCheck.problems(connection, settings);
    } catch (SQLException e) {
      return List.of(Problem.of(e));
    }
  }

  /**
   * Checks whether a connector may omit the setting {@code explicit.topics}. That setting lists the
   * topics that an event may name as its destination. Returns a problem if the outbox currently
   * accepts events for any explicit topic. Once the connector had started without the setting,
   * every transaction that writes such an event would fail.
   */
  public List<Problem> omittedTopics() {
    try (Connection connection = endpoint.open()) {
      Optional<OutboxTable> table = OutboxTable.find(connection, settings.table());
      List<String> topics =
          table.isEmpty() ? List.of() : RelayRegistration.explicitTopics(connection, table.get());
      return topics.isEmpty()
          ? List.of()
          : List.of(new Problem(ExplicitTopics.KEY, ExplicitTopics.omitted(topics).message()));
    } catch (SQLException e) {
      return List.of(Problem.of(e));
    }
  }

  /**
   * Registers the relay in {@code outbox_registry} if possible. Once the relay is registered,
   * writers store events in a form that polling can read. Each session registers the relay when it
   * opens. This method does so earlier, so that the writers have switched before Connect reports
   * the task as running. A failure is ignored, because the session will register the relay anyway.
   */
  public void tryToRegister() {
    try (Connection connection = endpoint.open()) {
      Optional<OutboxTable> table = OutboxTable.find(connection, settings.table());
      if (table.isPresent()) {
        RelayRegistration.register(connection, table.get(), this);
      }
    } catch (SQLException e) {
      LOG.debug("Cannot register the relay yet", e);
    }
  }

  @Override
  public void countError(String cause) {
    reports.error(cause);
  }

  @Override
  public void writeErrors() {
    reports.write();
  }

  @Override
  public String toString() {
    return "%s in %s".formatted(settings.table(), endpoint);
  }
}
