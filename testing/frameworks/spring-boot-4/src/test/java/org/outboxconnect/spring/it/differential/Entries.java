package org.outboxconnect.spring.it.differential;

import org.springframework.data.repository.Repository;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;

interface Entries extends Repository<Entry, String> {

  @Transactional(isolation = Isolation.SERIALIZABLE)
  default void serializable(Runnable work) {
    work.run();
  }
}
