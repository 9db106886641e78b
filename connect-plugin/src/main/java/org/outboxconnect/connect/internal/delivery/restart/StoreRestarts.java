package org.outboxconnect.connect.internal.delivery.restart;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries messages about restarts from the tasks to their connector. A task that needs a restart
 * sends a <i>request</i>, and the connector then restarts all tasks. Each restarted task sends an
 * <i>answer</i>, which tells the connector that the task has started.
 *
 * <p>On PostgreSQL, {@link RestartChannel} sends these messages as notifications. This class is for
 * the other stores, which lack such notifications. The store keeps only the latest message, and the
 * connector polls it. A request stays in the store until an answer replaces it. Two tasks can
 * overwrite each other's message, so each task keeps reading the store, and posts its message again
 * if necessary, until it sees that the message has taken effect.
 */
public final class StoreRestarts implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(StoreRestarts.class);
  private static final int POLL_SECONDS = 2;

  private interface Attempt {
    /** Makes one attempt, and returns false if it has to be repeated. */
    boolean run() throws StoreException;
  }

  private final String connector;
  private final OutboxStore store;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final AtomicLong requests = new AtomicLong();
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  /** Creates the channel, without connecting yet. */
  public StoreRestarts(Map<String, String> settings, OutboxStore store) {
    this.connector = String.valueOf(settings.get("name"));
    this.store = store;
  }

  /**
   * Starts a thread that polls the store for the tasks' requests and answers, and passes them to
   * {@code restart}. When this instance is closed, the thread closes the store and ends.
   */
  public void listen(StandingRestart restart) {
    start(() -> {
      try (store) {
        do {
          Optional<String> last = read();
          if (last.isPresent() && closed.getCount() > 0) {
            take(last.get(), restart);
          } else {
            restart.listensAgain();
          }
        } while (!closed.await(POLL_SECONDS, TimeUnit.SECONDS));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
  }

  /** Reads the last message. The result is empty if the store cannot be read. */
  private Optional<String> read() {
    try {
      return Optional.of(lastMessage());
    } catch (VirtualMachineError retriedByTheNextPoll) {
      return Optional.empty();
    } catch (StoreException | RuntimeException e) {
      LOG.debug(
          "Cannot read the restart requests of connector [{}]: {}", connector, e.getMessage());
      return Optional.empty();
    }
  }

  /** Returns the store's last message, or an empty string if there is none for this connector. */
  private String lastMessage() throws StoreException {
    return store
        .lastPost()
        .filter(message -> message.startsWith(connector + " "))
        .map(message -> message.substring(connector.length() + 1))
        .orElse("");
  }

  /** Passes a request or an answer to the connector's {@link StandingRestart}. */
  private static void take(String message, StandingRestart restart) {
    RestartRequest request = RestartRequest.parse(message);
    if (!request.equals(RestartRequest.NONE)) {
      restart.take(request);
    }
    RestartAnswer.parse(message).ifPresent(restart::take);
    Daemons.repeatable(restart::repeatIfDue).run();
  }

  /**
   * Posts a request in the background, and posts it again if it gets overwritten. This continues
   * until a restarted task has answered, or until another request that is at least as new has taken
   * its place.
   */
  public void send(RestartRequest request) {
    long number = requests.incrementAndGet();
    // Convert the request to text and back, so that it equals the request that is later read
    // from the store.
    RestartRequest posted = RestartRequest.parse(request.text());
    AtomicBoolean isPosted = new AtomicBoolean();
    resend(
        Resending.ofRequest(Ticker.SYSTEM),
        () -> requests.get() != number || isRequestSettled(posted, isPosted));
  }

  private boolean isRequestSettled(RestartRequest request, AtomicBoolean isPosted)
      throws StoreException {
    if (isPosted.get()) {
      String message = lastMessage();
      RestartRequest stored = RestartRequest.parse(message);
      if (stored.atMillis() >= request.atMillis()) {
        // If the store still has this request, keep waiting. If it has a different request that is
        // at least as new, stop, because that request restarts all tasks too.
        return !stored.equals(request);
      } else if (RestartAnswer.parse(message).filter(each -> each.follows(request)).isPresent()) {
        return true;
      }
    }
    store.post(connector + " " + request.text());
    isPosted.set(true);
    return false;
  }

  /**
   * Tells the connector that Connect has started a task, if the connector is waiting for that
   * answer. Returns at once.
   */
  public void answer(Map<String, String> taskSettings, int task) {
    RestartAnswer.of(taskSettings, task)
        .ifPresent(own -> resend(Resending.ofAnswer(Ticker.SYSTEM), () -> isAnswerSettled(own)));
  }

  private boolean isAnswerSettled(RestartAnswer own) throws StoreException {
    String message = lastMessage();
    Optional<RestartAnswer> stored = RestartAnswer.parse(message);
    RestartAnswer merged = stored.map(own::with).orElse(own);
    boolean isOutdated =
        !own.follows(RestartRequest.parse(message))
            || stored.filter(other -> other.restartId() > own.restartId()).isPresent();
    if (isOutdated || stored.equals(Optional.of(merged))) {
      return true;
    }
    store.post(connector + " " + merged.text());
    return false;
  }

  /**
   * Repeats an attempt in the background. The attempts can continue after the task has stopped and
   * closed its store. An attempt then opens a new connection, which nothing else would close. Each
   * attempt therefore closes the store when it ends.
   */
  private void resend(Resending resending, Attempt attempt) {
    start(() -> resending.until(() -> isLast(attempt)));
  }

  private boolean isLast(Attempt attempt) {
    try (store) {
      return attempt.run();
    } catch (VirtualMachineError retriedByTheNextAttempt) {
      return false;
    } catch (StoreException | RuntimeException e) {
      if (!hasWarned.getAndSet(true)) {
        LOG.warn("Cannot notify connector [{}] about a restart: {}", connector, e.getMessage());
      }
      return e instanceof StoreException failure && failure.kind() != StoreException.Kind.TRANSIENT;
    }
  }

  private void start(Runnable work) {
    Daemons.named("outbox-restarts-" + connector).newThread(work).start();
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
