package org.outboxconnect.spring.kit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.RepeatedTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.InvalidEventException;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.test.spring.AutoConfigureInMemoryOutbox;
import org.outboxconnect.test.spring.InMemoryOutbox;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;

/** A context like a test slice's: no auto-configuration and no database. */
@Tag("ci")
@SpringJUnitConfig(InMemoryOutboxIT.Orders.class)
@AutoConfigureInMemoryOutbox
class InMemoryOutboxIT {

  @AggregateEvent(aggregate = "order")
  sealed interface OrderEvent {}

  record OrderPlaced(@AggregateId String orderId, Instant at) implements OrderEvent {}

  record Orders(Outbox outbox, ApplicationEventPublisher events) {}

  private static final OrderPlaced PLACED = new OrderPlaced("o-1", Instant.EPOCH);

  @Autowired private Orders orders;
  // sample: field
  @Autowired private InMemoryOutbox outbox;

  // sample: end

  @RepeatedTest(2)
  void should_record_the_events_of_each_test() {
    orders.outbox().publish(PLACED);
    // sample: assertion
    assertThat(outbox.committed(OrderPlaced.class)).containsExactly(PLACED);
    // sample: end
    orders.events().publishEvent(PLACED);

    assertThat(outbox.committed(OrderEvent.class)).containsExactly(PLACED, PLACED);
  }

  @Test
  void should_validate_without_spring() {
    InMemoryOutbox plain = new InMemoryOutbox();

    assertThatThrownBy(() -> plain.publishAll(List.of(PLACED, new OrderPlaced(" ", Instant.EPOCH))))
        .isInstanceOf(InvalidEventException.class);
    assertThat(plain.committed()).isEmpty();
  }
}
