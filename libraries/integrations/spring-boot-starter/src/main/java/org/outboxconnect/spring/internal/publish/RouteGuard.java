package org.outboxconnect.spring.internal.publish;

import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.spring.internal.DataSources;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.IllegalTransactionStateException;

/**
 * Keeps an application statement from running in the wrong database of a routing data source.
 * Behind a {@code LazyConnectionDataSourceProxy}, the first statement selects the database for the
 * whole transaction, even if that statement writes an event.
 *
 * <p>Suppose that a transaction begins by publishing an event while the routing data source selects
 * database A. The application then switches the data source to database B, and runs its first
 * statement. That statement would run in A, although it is meant for B. This guard therefore
 * refuses the application's first statement if the data source selects a different database than it
 * did for the event.
 */
final class RouteGuard {

  private final AbstractRoutingDataSource router;
  private boolean hasStatement;
  private boolean isPublishing;
  private @Nullable Object selectedByEvent;

  RouteGuard(AbstractRoutingDataSource router) {
    this.router = router;
  }

  /**
   * Runs the Spring Boot starter's own statements, such as those that write an event. If they are
   * the first statements of the transaction, this method remembers which database the router
   * selects for them.
   */
  void publish(Runnable statements) {
    if (!hasStatement && selectedByEvent == null) {
      Optional<Object> target = DataSources.currentTarget(router);
      // A router that balances load can select another database each time, so this guard cannot
      // check it. To detect such a router, ask a second time. If the answers differ, remember no
      // database, which turns the check off.
      selectedByEvent =
          target.equals(DataSources.currentTarget(router)) ? target.orElse(null) : null;
    }
    isPublishing = true;
    try {
      statements.run();
    } finally {
      isPublishing = false;
    }
  }

  void beforeStatement() {
    if (hasStatement || isPublishing) {
      return;
    }
    if (selectedByEvent != null
        && !DataSources.currentTarget(router).equals(Optional.of(selectedByEvent))) {
      throw new IllegalTransactionStateException(
          "The transaction has selected another database of the routing DataSource after it published an event, which is in the first one. [Hint: select the database before you publish]");
    }
    hasStatement = true;
  }
}
