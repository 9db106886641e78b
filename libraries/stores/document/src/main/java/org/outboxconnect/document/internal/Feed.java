package org.outboxconnect.document.internal;

import static java.util.Objects.requireNonNullElse;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.outboxconnect.contract.internal.Daemons;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Follows the store's change feed on a thread of its own. The feed only notifies the relay that
 * there are new events, and the relay then reads them from the outbox. A failure of the feed
 * therefore delays events, but loses none.
 */
final class Feed implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Feed.class);
  private static final long RETRY_SECONDS = 10;

  private final Thread thread = Daemons.named("outbox-polling-feed").newThread(this::run);
  private final EventCollection outbox;
  private final AtomicBoolean hasNews = new AtomicBoolean();
  private volatile Runnable wakeUp = () -> {};
  private volatile boolean isWorking;
  private volatile boolean isClosed;
  private volatile String problem = "";

  Feed(EventCollection outbox) {
    this.outbox = outbox;
  }

  void start(Runnable listener) {
    wakeUp = listener;
    thread.start();
  }

  private void run() {
    try {
      while (!isClosed) {
        try {
          outbox.watch(this::signal);
        } catch (RuntimeException e) {
          fail(e);
        } catch (VirtualMachineError e) {
          isWorking = false;
        }
        TimeUnit.SECONDS.sleep(RETRY_SECONDS);
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  private void signal() {
    if (!problem.isEmpty()) {
      LOG.info("The change feed works again");
      problem = "";
    }
    isWorking = true;
    hasNews.set(true);
    wakeUp.run();
  }

  private void fail(RuntimeException failure) {
    isWorking = false;
    String message = requireNonNullElse(failure.getMessage(), failure.toString());
    if (problem.isEmpty() && !isClosed) {
      LOG.warn(
          "The change feed has failed, so events arrive only at the poll interval. Retrying every {} s: {}",
          RETRY_SECONDS,
          message);
    }
    problem = message;
  }

  boolean isWorking() {
    return isWorking;
  }

  /** Whether the feed has reported that there may be new events since the last call. */
  boolean takeNews() {
    return hasNews.getAndSet(false);
  }

  /** The message of the feed's failure; empty unless it has failed. */
  String problem() {
    return problem;
  }

  @Override
  public void close() {
    isClosed = true;
    thread.interrupt();
  }
}
