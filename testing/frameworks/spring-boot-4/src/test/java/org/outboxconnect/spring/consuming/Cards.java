package org.outboxconnect.spring.consuming;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.outboxconnect.spring.InboxEventListener;

/** A listener for a sealed interface, one of whose events was renamed. */
class Cards {

  final List<CardEvent> events = new CopyOnWriteArrayList<>();

  // sample: subtypes
  @AggregateEvent(aggregate = "card")
  sealed interface CardEvent {}

  record Charged(@AggregateId String orderId, Instant at) implements CardEvent {}

  @AggregateEvent(aggregate = "card", formerTypes = "Reimbursed")
  record Refunded(@AggregateId String orderId, Instant at) implements CardEvent {}

  @InboxEventListener(consumer = "cards")
  void on(CardEvent event) {
    events.add(event);
  }

  // sample: end

  @AggregateEvent(aggregate = "card", type = "Payment")
  sealed interface Payment {}

  record Paid(@AggregateId String orderId) implements Payment {}

  record Repaid(@AggregateId String orderId) implements Payment {}

  static class Ambiguous {
    @InboxEventListener(consumer = "payments")
    void on(Repaid event) {}
  }
}
