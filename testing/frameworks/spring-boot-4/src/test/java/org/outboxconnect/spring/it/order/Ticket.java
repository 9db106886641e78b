package org.outboxconnect.spring.it.order;

import jakarta.persistence.Column;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.PostPersist;
import jakarta.persistence.PostUpdate;
import jakarta.persistence.Transient;

/** An entity without {@code @Version}, so the last update wins. */
@Entity
class Ticket {
  @Id String id;

  @Column(nullable = false)
  String state;

  @Transient Runnable afterWrite = () -> {};

  Ticket() {}

  Ticket(String id, String state) {
    this.id = id;
    this.state = state;
  }

  @PostPersist
  @PostUpdate
  void written() {
    afterWrite.run();
  }
}
