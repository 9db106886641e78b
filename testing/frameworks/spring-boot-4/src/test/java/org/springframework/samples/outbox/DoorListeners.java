package org.springframework.samples.outbox;

import java.net.ConnectException;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.outboxconnect.client.consumer.DeadLetterNotice;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.spring.AggregateEvent;
import org.outboxconnect.spring.AggregateId;
import org.outboxconnect.spring.InboxEventListener;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;
import org.springframework.transaction.event.TransactionPhase;
import org.springframework.transaction.event.TransactionalEventListener;

/** Listeners in a package like that of Spring's own sample applications. */
@Component
public class DoorListeners {

  @AggregateEvent(aggregate = "door")
  public sealed interface DoorEvent {}

  public record Opened(@AggregateId String orderId, Instant at) implements DoorEvent {}

  public record Closed(@AggregateId String orderId, Instant at) implements DoorEvent {}

  public final List<String> calls = new CopyOnWriteArrayList<>();
  public final List<DeadLetterNotice> deadLetters = new CopyOnWriteArrayList<>();
  public final CountDownLatch release = new CountDownLatch(1);
  public volatile boolean isDown = true;
  private final ApplicationEventPublisher events;

  DoorListeners(ApplicationEventPublisher events) {
    this.events = events;
  }

  // sample: failures
  @InboxEventListener(consumer = "doors", deadLetterOn = IllegalArgumentException.class)
  // sample: end
  void on(Opened event) throws Exception {
    switch (event.orderId()) {
      case "invalid" -> throw new IllegalArgumentException("quotes the payload");
      case "hangs" -> release.await();
      case "calls" -> {
        if (isDown) {
          throw new ConnectException();
        }
      }
      case "passed" -> {
        events.publishEvent(event);
        events.publishEvent(new Deferred(event));
        events.publishEvent(new Closed(event.orderId(), event.at()));
      }
      default -> {}
    }
    calls.add("opened " + event.orderId());
  }

  @InboxEventListener(consumer = "doors", topics = "misspelled.events")
  void misspelled(InboxMessage message) {}

  record Deferred(Opened event) {}

  @TransactionalEventListener(phase = TransactionPhase.BEFORE_COMMIT)
  void passOnAtCommit(Deferred deferred) {
    events.publishEvent(deferred.event());
  }

  @EventListener
  void local(DoorEvent event) {
    calls.add("local " + event.getClass().getSimpleName());
  }

  @EventListener
  void on(DeadLetterNotice notice) {
    deadLetters.add(notice);
  }

  /** A later version of the application has this listener too. */
  public static class Later {
    public final List<DoorEvent> events = new CopyOnWriteArrayList<>();

    @InboxEventListener(consumer = "doors")
    void on(DoorEvent event) {
      events.add(event);
    }
  }
}
