package org.outboxconnect.client;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.client.internal.InboxEntry;
import org.outboxconnect.client.internal.InboxTable.Recorded;

/**
 * Records Kafka records in an {@link Inbox} together with their keys and event types, for the
 * consumers of this project. <b>It can change in any release.</b> Thread-safe.
 */
public record InboxRecords(Inbox inbox) {

  /** Applies the records that are new. */
  @FunctionalInterface
  public interface Handler<X extends Exception> {
    /** Gets a result for each entry, of which at least one is new. */
    void handle(Connection connection, List<Recorded> recorded) throws SQLException, X;
  }

  /** Like {@link Inbox#recordAll}. */
  public List<Recorded> record(Connection connection, List<InboxEntry> entries)
      throws SQLException {
    String what = "record " + inbox.describe(entries);
    CallerTransaction.require(connection, what);
    return inbox.insert(connection, entries, what);
  }

  /** Like {@link Inbox#applyAll}. */
  public <X extends Exception> List<Recorded> apply(
      Connection connection, List<InboxEntry> entries, Handler<X> handler) throws SQLException, X {
    String what = "apply " + inbox.describe(entries);
    return HandlerScope.<List<Recorded>, X>run(
        connection,
        what,
        () -> {
          List<Recorded> recorded = inbox.insert(connection, entries, what);
          if (recorded.stream().anyMatch(Recorded::isNew)) {
            HandlerScope.<X>handle(connection, what, guarded -> handler.handle(guarded, recorded));
          }
          return recorded;
        });
  }
}
