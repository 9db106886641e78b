package org.outboxconnect.quarkus;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.Table;
import java.util.UUID;

@Entity
@Table(name = "reminders")
class Reminder {
  @Id UUID id = UUID.randomUUID();
  String invoice;

  Reminder() {}

  Reminder(String invoice) {
    this.invoice = invoice;
  }
}
