package org.outboxconnect.connect.internal.delivery.restart;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.outboxconnect.relay.internal.engine.Ticker;

/**
 * Stands in for the Connector object and its {@link RestartChannel}: the same {@link
 * StandingRestart} and {@link Resending}, with messages that can get lost.
 */
public final class SimulatedConnector {

  private final class Message {
    final Resending resending;
    final BooleanSupplier deliver;
    long dueNanos = ticker.nanos();

    Message(Resending resending, BooleanSupplier deliver) {
      this.resending = resending;
      this.deliver = deliver;
    }
  }

  private final Ticker ticker;
  private final Runnable reconfigure;
  private final List<Message> messages = new ArrayList<>();
  private StandingRestart restart;
  private Message lastRequest;
  private boolean isListening = true;
  private int lostMessages;

  public SimulatedConnector(Ticker ticker, Runnable reconfigure) {
    this.ticker = ticker;
    this.reconfigure = reconfigure;
    replace();
  }

  /** Another worker takes over, and knows nothing of earlier requests. */
  public void replace() {
    restart = new StandingRestart("outbox", ticker, reconfigure);
  }

  public Map<String, String> taskSettings() {
    return restart.settingsOfTasks(1);
  }

  public void setListening(boolean listens) {
    if (listens && !isListening) {
      restart.listensAgain();
    }
    isListening = listens;
  }

  public int lostMessages() {
    return lostMessages;
  }

  /** A task asks for a restart. */
  public void request(String text) {
    RestartRequest request = RestartRequest.parse(text);
    messages.remove(lastRequest);
    lastRequest = new Message(Resending.ofRequest(ticker), () -> restart.take(request));
    messages.add(lastRequest);
  }

  /** Connect has started a task with these settings. */
  public void answer(Map<String, String> settings) {
    RestartAnswer.of(settings, 0)
        .ifPresent(answer ->
            messages.add(
                new Message(
                    Resending.ofAnswer(ticker),
                    () -> {
                      restart.take(answer);
                      return true;
                    })));
  }

  /** The workers that were sending have ended. */
  public void forgetMessages() {
    messages.clear();
  }

  /** Does what the threads of the channel have to do by now. */
  public void runDueJobs() {
    for (Message message : List.copyOf(messages)) {
      if (message.dueNanos <= ticker.nanos()) {
        send(message);
      }
    }
    if (isListening) {
      restart.repeatIfDue();
    }
  }

  private void send(Message message) {
    if (!isListening) {
      lostMessages++;
    }
    if ((isListening && message.deliver.getAsBoolean()) || message.resending.isOver()) {
      messages.remove(message);
    }
    message.dueNanos =
        ticker.nanos() + TimeUnit.MILLISECONDS.toNanos(message.resending.pauseMillis());
  }
}
