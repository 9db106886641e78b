package org.outboxconnect.spring.it.sql;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

@Entity
class Account {
  @Id Integer id;
  int balance;
}
