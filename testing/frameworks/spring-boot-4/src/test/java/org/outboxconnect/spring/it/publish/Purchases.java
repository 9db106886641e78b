package org.outboxconnect.spring.it.publish;

import org.springframework.data.jpa.repository.JpaRepository;

interface Purchases extends JpaRepository<Purchase, String> {}
