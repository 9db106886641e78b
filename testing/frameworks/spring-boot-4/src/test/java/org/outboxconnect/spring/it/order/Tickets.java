package org.outboxconnect.spring.it.order;

import org.springframework.data.jpa.repository.JpaRepository;

interface Tickets extends JpaRepository<Ticket, String> {}
