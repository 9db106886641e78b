package org.outboxconnect.spring.it.phases;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.PostPersist;
import jakarta.persistence.Transient;

@Entity
class Note {
  @Id String name;
  @Transient Runnable callback = () -> {};

  Note() {}

  Note(String name, Runnable callback) {
    this.name = name;
    this.callback = callback;
  }

  @PostPersist
  void inserted() {
    callback.run();
  }
}
