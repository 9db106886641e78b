package org.outboxconnect.connect.internal.delivery.restart;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.postgresql.SessionSettings;
import org.outboxconnect.postgresql.internal.Connections;
import org.outboxconnect.postgresql.internal.Jdbc;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.postgresql.PGConnection;
import org.postgresql.PGNotification;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries the messages with which a task asks its connector for a restart. A task needs a restart
 * to get a new producer, and only the connector can cause a restart. The task and the connector may
 * run on different workers, but they share the database. Each message is therefore a PostgreSQL
 * notification. The connector ignores notifications from other database roles.
 *
 * <p>There are three kinds of message. First, a task sends a <i>request</i>, and the connector
 * restarts its tasks. Each restarted task then sends an <i>answer</i>, which reports that the task
 * has started. The connector acknowledges both requests and answers with a <i>reply</i>. The sender
 * of a request or an answer repeats it until the reply arrives, or until a time limit expires.
 */
public final class RestartChannel implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(RestartChannel.class);
  private static final int RECONNECT_SECONDS = 5;
  private static final int WAIT_MILLIS = 500;
  private static final int WAITS_PER_PING = 20;
  private static final int NETWORK_TIMEOUT_MILLIS = 30_000;

  /**
   * How long a sender waits for the reply. The sender stays connected meanwhile, so the connector
   * can look up the sender's database role in {@code pg_stat_activity}.
   */
  private static final int REPLY_SECONDS = 2;

  /**
   * The prefix of a reply. A reply tells the sender to stop repeating its message.
   *
   * <p>The connector's worker can die in the middle of a restart. The sender of a request therefore
   * has to keep repeating it until the restart is complete. The connector replies to a request only
   * after the restarted tasks have answered.
   */
  private static final String RECEIVED = "received ";

  private static final SessionSettings SESSION =
      SessionSettings.BOOKKEEPING.with("application_name", "outbox-restarts");
  private static final String NOTIFY = "SELECT pg_catalog.pg_notify(?, ?)";

  private static final String IS_OWN_ROLE =
      "SELECT FROM pg_catalog.pg_stat_activity WHERE pid = ? AND usename = session_user";

  private final String connector;
  private final String channel;
  private final Connections connections;
  private final CountDownLatch closed = new CountDownLatch(1);
  private final AtomicLong requests = new AtomicLong();
  private final CompletableFuture<?> restarted = new CompletableFuture<>();
  private final AtomicBoolean hasWarned = new AtomicBoolean();

  /** Creates the channel, without connecting yet. */
  public RestartChannel(Map<String, String> settings, Connections connections) {
    this.connector = String.valueOf(settings.get("name"));
    this.channel = "outbox_restart_" + Integer.toHexString(connector.hashCode());
    this.connections = connections;
  }

  /**
   * Starts a thread that listens for the tasks' requests and answers, and passes them to {@code
   * restart}. The thread runs until this channel is closed.
   */
  public void listen(StandingRestart restart) {
    Runnable attempt = Daemons.repeatable(() -> listenUntilFailure(restart));
    start(() -> {
      try {
        do {
          attempt.run();
        } while (!closed.await(RECONNECT_SECONDS, TimeUnit.SECONDS));
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
      }
    });
  }

  private void listenUntilFailure(StandingRestart restart) {
    try (Connection connection = connections.open();
        Statement statement = connection.createStatement()) {
      connection.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MILLIS);
      SESSION.apply(connection);
      statement.execute("LISTEN " + channel);
      restart.listensAgain();
      for (long waits = 1; closed.getCount() > 0; waits++) {
        for (PGNotification received :
            connection.unwrap(PGConnection.class).getNotifications(WAIT_MILLIS)) {
          take(received, connection, restart);
        }
        if (closed.getCount() > 0) {
          restart.repeatIfDue();
        }
        if (waits % WAITS_PER_PING == 0) {
          statement.execute("SELECT 1");
        }
      }
    } catch (SQLException | RuntimeException e) {
      LOG.debug("Cannot listen for the restart requests of connector [{}]", connector, e);
    }
  }

  private void take(PGNotification received, Connection connection, StandingRestart restart)
      throws SQLException {
    RestartRequest request = RestartRequest.parse(received.getParameter());
    Optional<RestartAnswer> answer = RestartAnswer.parse(received.getParameter());
    if ((request.equals(RestartRequest.NONE) && answer.isEmpty())
        || !isOwnRole(connection, received.getPID())
        || closed.getCount() == 0) {
      return;
    }
    if (answer.isPresent()) {
      restart.take(answer.get());
      Queries.run(connection, NOTIFY, channel, RECEIVED + answer.get().text());
      if (restart.isAnswered()) {
        // Reply to the request only when all tasks have answered. An earlier reply would make the
        // sender stop repeating its request. If this connector then died, the restart could stay
        // unfinished.
        Queries.run(connection, NOTIFY, channel, RECEIVED + answer.get().requestMillis());
      }
    } else if (restart.take(request)) {
      Queries.run(connection, NOTIFY, channel, RECEIVED + request.atMillis());
    }
  }

  /**
   * Whether the PostgreSQL backend that has sent a notification is logged in with the same database
   * role as the connector. The check is needed because any role can send a notification.
   */
  private static boolean isOwnRole(Connection connection, int pid) throws SQLException {
    return !Queries.query(connection, IS_OWN_ROLE, row -> true, pid).isEmpty();
  }

  /**
   * Sends a request in the background, and repeats it until the connector replies or the task sends
   * another request.
   */
  public void send(RestartRequest request) {
    long number = requests.incrementAndGet();
    String text = request.text();
    Resending resending = Resending.ofRequest(Ticker.SYSTEM);
    start(() -> {
      resending.until(
          () -> requests.get() != number || notifies(text, RECEIVED + request.atMillis()));
      if (requests.get() == number) {
        restarted.complete(null);
      }
    });
  }

  /** Completes when the connector has restarted its tasks as requested, or cannot be reached. */
  public CompletionStage<?> restarted() {
    return restarted;
  }

  /**
   * Sends a task's answer in the background, to tell the connector that Connect has started the
   * task. When the connector restarts its tasks, it puts an ID for that restart into their
   * settings. If the settings have no such ID, the connector expects no answer, and nothing is
   * sent.
   */
  public void answer(Map<String, String> taskSettings, int task) {
    RestartAnswer.of(taskSettings, task)
        .filter(answer -> answer.restartId() != 0)
        .map(RestartAnswer::text)
        .ifPresent(text ->
            start(() ->
                Resending.ofAnswer(Ticker.SYSTEM).until(() -> notifies(text, RECEIVED + text))));
  }

  /**
   * Sends a message, and waits for its reply. Returns false if the message has to be sent again.
   */
  private boolean notifies(String message, String reply) {
    try (Connection connection = connections.open()) {
      connection.setNetworkTimeout(Runnable::run, NETWORK_TIMEOUT_MILLIS);
      SESSION.apply(connection);
      Queries.execute(connection, "LISTEN " + channel);
      Queries.run(connection, NOTIFY, channel, message);
      return receives(connection.unwrap(PGConnection.class), reply);
    } catch (SQLException e) {
      if (!hasWarned.getAndSet(true)) {
        LOG.warn("Cannot notify connector [{}] about a restart: {}", connector, e.getMessage());
      }
      return !Jdbc.isTransient(e);
    }
  }

  private static boolean receives(PGConnection connection, String reply) throws SQLException {
    long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(REPLY_SECONDS);
    while (System.nanoTime() - deadline < 0) {
      for (PGNotification received : connection.getNotifications(WAIT_MILLIS)) {
        if (received.getParameter().equals(reply)) {
          return true;
        }
      }
    }
    return false;
  }

  private void start(Runnable work) {
    Daemons.named("outbox-restarts-" + connector).newThread(work).start();
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
