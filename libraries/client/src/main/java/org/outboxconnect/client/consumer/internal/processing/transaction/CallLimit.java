package org.outboxconnect.client.consumer.internal.processing.transaction;

import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.Stop;
import org.outboxconnect.client.internal.Backend;

/**
 * Decides between two calls of the handler whether their transaction ends early, because its time
 * is up or a stop is requested. An instance serves one transaction.
 *
 * <p>The transaction has inserted the IDs of all its records before the first call, and must not
 * commit the ID of a record whose call has not run. It can therefore commit early only if it may
 * delete those IDs. Otherwise it has to roll back, which repeats calls, and so it gets more time.
 */
final class CallLimit {

  private static final Duration BEFORE_ROLLBACK = Duration.ofSeconds(1);

  private final Settings settings;
  private final Stop stop;
  private final Connection connection;
  private @Nullable Boolean mayDelete;

  /** What follows a call. */
  enum Next {
    CALL,
    /** Delete the IDs of the remaining records, and commit the calls that have run. */
    COMMIT,
    ROLL_BACK
  }

  CallLimit(Settings settings, Stop stop, Connection connection) {
    this.settings = settings;
    this.stop = stop;
    this.connection = connection;
  }

  /** Returns what happens next, after the transaction's calls have taken this long. */
  Next after(Duration elapsed) throws SQLException {
    boolean isSized = settings.sizesTransactions();
    boolean isTimeUp = isSized && elapsed.compareTo(TransactionSize.MAX_TIME) >= 0;
    if (!isTimeUp && !stop.isRequested()) {
      return Next.CALL;
    }
    if (mayDelete == null) {
      mayDelete = Backend.of(connection).mayForget(settings.schema());
    }
    if (mayDelete) {
      return Next.COMMIT;
    }
    boolean cannotWait = stop.isRequested() || elapsed.compareTo(BEFORE_ROLLBACK) >= 0;
    return isTimeUp && cannotWait ? Next.ROLL_BACK : Next.CALL;
  }
}
