package org.outboxconnect.client;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.time.Duration;
import javax.sql.DataSource;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.jdbc.TableName;

/**
 * Removes the published events of one outbox. It never removes an event that is not published.
 *
 * <p>The data source's login must be a member of the outbox's housekeeper role. The query {@code
 * SELECT outbox_role('housekeeper')} returns the name of that role. For a partitioned outbox, the
 * login also needs the outbox's owner role. Rows are processed in batches, and each batch commits
 * separately. This class is immutable, and several threads or processes may run the housekeeping at
 * once.
 */
public final class OutboxHousekeeping {

  private final DataSource dataSource;
  private final TableName table;
  private final Duration retention;

  private OutboxHousekeeping(DataSource dataSource, TableName table, Duration retention) {
    this.dataSource = dataSource;
    this.table = table;
    this.retention = retention;
  }

  /**
   * Creates the housekeeping for the table {@code outbox} on the search path, with a retention of
   * seven days.
   */
  public static OutboxHousekeeping of(DataSource dataSource) {
    return new OutboxHousekeeping(
        requireNonNull(dataSource, "dataSource"), TableName.parse("outbox"), Duration.ofDays(7));
  }

  /**
   * Returns a copy of this object for another outbox table. The name has the same syntax as in
   * {@link OutboxWriter.Builder#table}.
   */
  public OutboxHousekeeping table(String name) {
    return new OutboxHousekeeping(
        dataSource, TableName.parse(requireNonNull(name, "name")), retention);
  }

  /** Returns a copy of this object that keeps published events for the given time. */
  public OutboxHousekeeping retention(Duration time) {
    if (time.isNegative()) {
      throw new IllegalArgumentException(
          "The retention is negative. [Hint: use zero to keep no published events]");
    }
    return new OutboxHousekeeping(dataSource, table, time);
  }

  /**
   * Deletes the events that were published longer ago than the retention. For a partitioned outbox,
   * this method drops the expired partitions instead of deleting rows. It also creates that
   * outbox's partitions for the next seven days.
   *
   * @return the number of rows deleted, not counting those of dropped partitions
   */
  public long cleanUp() throws SQLException {
    return Backend.inAutoCommit(dataSource, backend -> backend.cleanUp(table.quoted(), retention));
  }
}
