package org.outboxconnect.relay.internal.engine;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import org.outboxconnect.relay.store.Event;

/** Transmits messages and reports their outcomes one at a time, when the test says so. */
class MemorySender implements Sender {
  private final Deque<Message> queued = new ArrayDeque<>();
  private final Deque<Runnable> outcomes = new ArrayDeque<>();
  private boolean isStopped;

  /** The broker returns its error, or null after it has stored the event. */
  void transmit(Function<Event, Refusal> broker) {
    Message message = isStopped ? null : queued.poll();
    if (message != null) {
      Refusal error = broker.apply(message.receipt().event());
      isStopped = error != null;
      outcomes.add(() -> message.receipt().settle(error));
    }
  }

  void reportOutcome() {
    Optional.ofNullable(outcomes.poll()).ifPresent(Runnable::run);
  }

  @Override
  public boolean awaitReady(long maxMillis) {
    isStopped &= !outcomes.isEmpty();
    return !isStopped;
  }

  @Override
  public boolean hasQueued() {
    return !queued.isEmpty();
  }

  @Override
  public void add(List<Message> messages) {
    queued.addAll(messages);
  }

  @Override
  public List<Event> withdraw(Predicate<Event> unwanted) {
    List<Event> events =
        queued.stream().map(message -> message.receipt().event()).filter(unwanted).toList();
    queued.removeIf(message -> events.contains(message.receipt().event()));
    return events;
  }

  @Override
  public void reportError(String cause) {}
}
