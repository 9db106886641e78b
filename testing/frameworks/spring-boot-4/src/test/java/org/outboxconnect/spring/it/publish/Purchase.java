package org.outboxconnect.spring.it.publish;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.springframework.data.domain.AbstractAggregateRoot;

@Entity
class Purchase extends AbstractAggregateRoot<Purchase> {

  @Id String id;
  String status;

  Purchase() {}

  Purchase(String id, String status) {
    this.id = id;
    this.status = status;
  }

  Purchase announce() {
    registerEvent(new StatusChanged(id, status));
    return this;
  }

  @AggregateEvent(aggregate = "order")
  record StatusChanged(@AggregateId String orderId, String status) {}
}
