package org.outboxconnect.spring.consuming;

import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.Id;
import java.util.UUID;

/** The effect of an event. Nothing in the table prevents duplicates. */
@Entity
class Shipment {

  @Id @GeneratedValue UUID id;
  String consumer;

  @Column(length = 20)
  String orderId;

  protected Shipment() {}

  Shipment(String consumer, String orderId) {
    this.consumer = consumer;
    this.orderId = orderId;
  }
}
