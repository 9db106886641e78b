package org.outboxconnect.spring.it.producer;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.PostPersist;
import jakarta.persistence.Transient;

@Entity
class Parcel {
  @Id long id;
  @Transient Runnable callback = () -> {};

  Parcel() {}

  Parcel(long id) {
    this.id = id;
  }

  @PostPersist
  void persisted() {
    callback.run();
  }
}
