package org.outboxconnect.relay.internal.engine;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.outboxconnect.contract.internal.TopicNaming;
import org.outboxconnect.records.internal.guard.Violation;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.relay.internal.engine.Refusal.Consequence;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.relay.store.EventRow;
import org.outboxconnect.relay.store.StoreException;

/**
 * Receives the outbox rows that the polling loop ({@link Engine}) has read, decides which of them
 * to send, and acts on the outcome of each send. An outcome is either Kafka's acknowledgement or a
 * {@link Refusal}.
 */
final class Dispatch {

  private final Outcomes outcomes = new Outcomes();
  private final Messages messages;
  private final Sender sender;
  private final RelayListener listener;
  private final InFlight inFlight;
  private final HeldEvents held;
  private final Outages outages;
  private final Marker marker;

  Dispatch(
      RelaySettings settings,
      Sender sender,
      RelayListener listener,
      InFlight inFlight,
      HeldEvents held,
      Outages outages,
      Marker marker) {
    this.messages = new Messages(settings, outcomes);
    this.sender = sender;
    this.listener = listener;
    this.inFlight = inFlight;
    this.held = held;
    this.outages = outages;
    this.marker = marker;
  }

  /**
   * Sends the rows of one batch.
   *
   * @param probes events that are sent although their topics or partitions are unavailable, to test
   *     whether the outage has ended (see {@link Outages})
   */
  void send(List<EventRow> rows, List<Event> probes) throws StoreException, InterruptedException {
    List<Message> sendable = new ArrayList<>(rows.size());
    for (EventRow row : rows) {
      Event event = row.event();
      if (parksAsInvalid(row)) {
        continue;
      }
      if (TopicNaming.TEST_TYPE.equals(event.aggregateType())
          && !sender.admitsTestEvent(messages.of(row))) {
        inFlight.add(event);
        marker.add(event);
      } else if (outages.suspends(event) && !probes.contains(event)) {
        held.interrupted(event);
      } else if (!held.holdsBack(event)) {
        outages.sent(event);
        inFlight.add(event);
        held.sent(event);
        sendable.add(messages.of(row));
      }
    }
    sender.add(sendable);
  }

  /**
   * Tests whether the row of a parked event passes the connector's SMTs and converters, if there
   * are any. The relay retries the event only after its row has passed. The test sends nothing to
   * Kafka. Despite its name, this method is unrelated to the parameter {@code probes} of {@link
   * #send}.
   *
   * <p>If the row has become invalid since it was parked, this method skips the test and reports
   * that the row has passed. The relay then retries the row, and {@link #send} parks it again, with
   * the violated rule as the reason.
   */
  CompletableFuture<Boolean> probe(EventRow row) {
    boolean isValid =
        row.invalidField() == null
            && !row.isTooLarge()
            && messages.violation(row, sender.carriesBytes()) == null;
    return isValid ? sender.probe(messages.of(row)) : CompletableFuture.completedFuture(true);
  }

  private boolean parksAsInvalid(EventRow row) throws StoreException {
    Event event = row.event();
    String field = row.invalidField();
    if (field != null && !row.isTooLarge()) {
      String cause =
          "Its field [%s] is missing, or differs from the documented stored form".formatted(field);
      sender.reportError("Parked event [%s]: %s.".formatted(event.id(), cause));
      held.invalid(event, "invalid-" + field, cause);
      return true;
    }
    Violation violation = messages.violation(row, sender.carriesBytes());
    if (violation != null) {
      sender.reportError(
          "Parked event [%s] for topic [%s]: rule [%s], %s."
              .formatted(event.id(), violation.topic(), violation.rule(), violation.reason()));
      held.invalid(event, violation.rule().toString(), violation.reason());
    }
    return violation != null;
  }

  /**
   * Acts on the outcomes that have arrived, and returns whether any send was cancelled. A cancelled
   * send is one that was abandoned through no fault of its event, for example because the producer
   * was closed. After a cancellation, this method calls {@link #withdrawAll}, so the caller has to
   * request the rescan that is described there.
   */
  boolean settle(long maxMillis) throws StoreException, InterruptedException {
    boolean anyRefused = false;
    boolean anyCancelled = false;
    for (Outcomes.Outcome outcome : outcomes.take(maxMillis)) {
      Refusal refusal = outcome.refusal();
      if (refusal == null) {
        acknowledged(outcome.event());
      } else if (refusal == Refusal.CANCELLED) {
        interrupted(outcome.event());
        anyCancelled = true;
      } else if (refusal.isOutage()) {
        unavailable(outcome.event(), outcome.topic(), refusal);
      } else {
        refused(outcome.event(), outcome.topic(), refusal, refusal.consequence());
      }
      anyRefused |= refusal != null;
    }
    if (anyCancelled) {
      withdrawAll();
    } else if (anyRefused) {
      withdraw(event -> held.holdsBack(event) || outages.suspends(event));
    }
    return anyCancelled;
  }

  /**
   * Acts on the acknowledgements, discards the refusals, and returns how many outcomes have
   * arrived. The engine calls this method when it finishes. The refusals are discarded because the
   * producer may already be closed at that time, and sends then fail through no fault of their
   * events.
   */
  int settleAcknowledged(long maxMillis) throws InterruptedException {
    List<Outcomes.Outcome> taken = outcomes.take(maxMillis);
    taken.stream()
        .filter(outcome -> outcome.refusal() == null)
        .forEach(outcome -> acknowledged(outcome.event()));
    return taken.size();
  }

  /**
   * Acts on the acknowledgements up to the first refusal. Leaves that refusal, and whatever follows
   * it, to {@link #settle}.
   */
  void settleUntilRefusal() {
    outcomes.takeUntilRefusal().forEach(this::acknowledged);
  }

  private void acknowledged(Event event) {
    marker.add(event);
    outages.acknowledged(event);
    listener.onPublished();
  }

  private void interrupted(Event event) throws StoreException {
    held.interrupted(event);
    inFlight.remove(List.of(event));
  }

  private void unavailable(Event event, String topic, Refusal refusal) throws StoreException {
    listener.onRefused();
    sender.reportRefusal(
        topic,
        "Cannot send to %s: %s. Its events wait, and delivery resumes by itself. Check %s."
            .formatted(
                refusal.partition().describe(topic),
                refusal.cause() + (refusal.isInChain() ? " at event [" + event.id() + "]" : ""),
                refusal.suspects()));
    outages.refused(event, topic, refusal);
    interrupted(event);
  }

  void refused(Event event, String topic, Refusal refusal, Consequence consequence)
      throws StoreException {
    listener.onRefused();
    inFlight.remove(List.of(event));
    if (refusal.isInChain()) {
      String failure = "An SMT, a converter or the producer failed with " + refusal.cause();
      String next = consequence == Consequence.RETRY ? " It is retried without limit." : "";
      sender.reportError(
          "%s for event [%s] for topic [%s].%s".formatted(failure, event.id(), topic, next));
      held.refused(event, refusal.cause(), failure, consequence);
      return;
    }
    String cause =
        refusal.isExplained()
            ? ": " + refusal.cause()
            : ", or an SMT dropped it; " + refusal.cause();
    sender.reportRefusal(
        topic, "Kafka rejected event [%s] for topic [%s]%s.".formatted(event.id(), topic, cause));
    held.refused(
        event,
        HeldEvents.REFUSED,
        "Kafka rejected it for topic [%s]%s".formatted(topic, cause),
        consequence);
  }

  /**
   * Removes all events from the sender's queue without sending them. A normal read of the outbox
   * may skip events that have been read before. To get the removed events again, the caller has to
   * request a rescan, which makes the next reads consider all unpublished events.
   */
  void withdrawAll() {
    withdraw(event -> true);
  }

  private void withdraw(Predicate<Event> unwanted) {
    List<Event> events = sender.withdraw(unwanted);
    events.forEach(held::withdrawn);
    inFlight.remove(events);
  }
}
