package org.outboxconnect.spring.consuming;

import java.util.UUID;
import org.springframework.data.repository.CrudRepository;

interface Shipments extends CrudRepository<Shipment, UUID> {}
