package org.outboxconnect.test;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.contract.internal.Resources;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;

/**
 * Receives the rows that are inserted into the outbox, from a trigger that sends them with {@code
 * NOTIFY}. PostgreSQL delivers notifications in commit order and discards them on rollback, at any
 * {@code wal_level}.
 *
 * <p>{@link #close()} does not drop the trigger, for two reasons. The {@code DROP} would have to
 * wait for the test's own open transaction, and any other {@link OutboxRecorder} of the same outbox
 * would stop receiving events. The trigger stores nothing, so no data accumulates while it stays.
 */
final class TriggerFeed implements EventFeed {

  private final Session session;
  private final OutboxTable table;
  private final String channel;

  /**
   * The parts of an event's JSON that have been received so far. The trigger splits a long event
   * into several notifications. The parts are kept between reads, because the remaining
   * notifications of a concurrent commit may still be arriving.
   */
  private final StringBuilder json = new StringBuilder();

  TriggerFeed(Session session, OutboxTable table, Duration timeout) throws SQLException {
    this.session = session;
    this.table = table;
    this.channel = "outbox_test_" + table.oid();
    if (!hasTrigger()) {
      install(timeout);
    }
    session.execute("LISTEN " + channel);
  }

  private boolean hasTrigger() throws SQLException {
    String sql = "SELECT FROM pg_trigger WHERE tgrelid = ?::oid AND tgname = 'outbox_test_notify'";
    return !session.query(sql, row -> true, table.oid()).isEmpty();
  }

  private void install(Duration timeout) throws SQLException {
    String sql = Resources.text(TriggerFeed.class, "notify.sql");
    try {
      session.execute(sql.formatted(table.triggerFunction(), table.name()), timeout);
    } catch (SQLException e) {
      // Another recorder may have installed the trigger in the meantime.
      if (!hasTrigger()) {
        throw e;
      }
    }
  }

  @Override
  public List<CommittedEvent> read() throws SQLException {
    // Send an empty notification, to make sure that the notifications of all earlier commits have
    // arrived. PostgreSQL queues the empty notification behind them, and delivers it to this
    // connection at once. So the earlier notifications have arrived when the statement returns.
    session.execute("NOTIFY " + channel);
    List<CommittedEvent> events = new ArrayList<>();
    for (String notification : received()) {
      String[] parts = notification.split(" ", 3);
      json.append(parts[2]);
      if (parts[1].equals("last")) {
        events.add(session.eventOf(json.toString()));
        json.setLength(0);
      }
    }
    return events;
  }

  private List<String> received() throws SQLException {
    List<String> texts = new ArrayList<>();
    for (PGNotification each : session.connection().unwrap(PGConnection.class).getNotifications()) {
      if (each.getName().equals(channel) && !each.getParameter().isEmpty()) {
        texts.add(each.getParameter());
      }
    }
    return texts;
  }

  @Override
  public List<String> openTransactions() throws SQLException {
    return session.query(
        """
        SELECT virtualtransaction FROM pg_locks JOIN pg_database ON pg_database.oid = database
        WHERE datname = current_database() AND relation = ?::oid AND mode = 'RowExclusiveLock'
        """,
        row -> row.getString(1),
        table.oid());
  }

  @Override
  public void close() throws SQLException {
    session.execute("UNLISTEN " + channel);
    var _ = received();
  }
}
