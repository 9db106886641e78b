package com.example.orders.order;

import java.math.BigDecimal;
import java.time.Instant;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;

// sample: event
@AggregateEvent(aggregate = "order")
public record OrderPlaced(@AggregateId String orderId, BigDecimal total, Instant at) {}
// sample: end
