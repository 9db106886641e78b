package com.example.orders.order;

import java.time.Instant;
import org.outboxconnect.spring.Outbox;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
public class OrderService {

  private final OrderRepository orders;
  private final Outbox outbox;

  OrderService(OrderRepository orders, Outbox outbox) {
    this.orders = orders;
    this.outbox = outbox;
  }

  // sample: publish
  @Transactional
  public void place(Order order) {
    orders.save(order);
    outbox.publish(new OrderPlaced(order.id(), order.total(), Instant.now()));
  }
  // sample: end
}
