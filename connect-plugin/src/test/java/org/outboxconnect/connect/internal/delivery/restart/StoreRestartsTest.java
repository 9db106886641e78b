package org.outboxconnect.connect.internal.delivery.restart;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.delivery.restart.RestartRequest.Reason;
import org.outboxconnect.relay.internal.engine.Ticker;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreException;
import org.outboxconnect.relay.store.StoreSession;
import org.outboxconnect.stack.process.Wait;

class StoreRestartsTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  @Test
  void should_keep_a_request_for_a_later_connector_until_two_tasks_have_answered() {
    RestartRequest request = new RestartRequest(Reason.NEW_PRODUCER, 1, "t", Map.of());
    AtomicInteger restarts = new AtomicInteger();
    StandingRestart restart =
        new StandingRestart("outbox", Ticker.SYSTEM, restarts::incrementAndGet);
    FailingStore store = new FailingStore();

    try (StoreRestarts channel = new StoreRestarts(Map.of("name", "outbox"), store)) {
      channel.send(request);
      Wait.require("the request", TIMEOUT, () -> store.message != null);
      channel.listen(restart);
      Wait.require("the restart", TIMEOUT, () -> restarts.get() > 0);
      Map<String, String> ofTasks = restart.settingsOfTasks(2);
      assertThat(ofTasks).containsEntry(RestartRequest.KEY, request.text());
      assertThat(restart.isAnswered()).isFalse();

      channel.answer(ofTasks, 0);
      channel.answer(ofTasks, 1);

      Wait.require("the answers", TIMEOUT, restart::isAnswered);
      assertThat(restarts).hasValue(1);
    }
  }

  /** Its first write and its first read fail. */
  private static final class FailingStore implements OutboxStore {
    private final AtomicBoolean hasWritten = new AtomicBoolean();
    private final AtomicBoolean hasRead = new AtomicBoolean();
    private volatile String message;

    @Override
    public void post(String text) throws StoreException {
      if (!hasWritten.getAndSet(true)) {
        throw new StoreException(StoreException.Kind.TRANSIENT, "The database is down", null);
      }
      message = text;
    }

    @Override
    public Optional<String> lastPost() {
      if (!hasRead.getAndSet(true)) {
        throw new OutOfMemoryError();
      }
      return Optional.ofNullable(message);
    }

    @Override
    public StoreSession open() {
      throw new UnsupportedOperationException();
    }

    @Override
    public void countError(String cause) {}

    @Override
    public void writeErrors() {}
  }
}
