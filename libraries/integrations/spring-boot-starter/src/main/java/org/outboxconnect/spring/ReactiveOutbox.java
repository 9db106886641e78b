package org.outboxconnect.spring;

import java.util.Collection;
import java.util.List;
import java.util.UUID;
import reactor.core.publisher.Mono;

/** The {@link Outbox} for R2DBC transactions. Nothing is written until you subscribe. */
public interface ReactiveOutbox {

  /**
   * Writes an event in the subscriber's transaction, and emits its ID. It fails with {@code
   * IllegalTransactionStateException} if there is no transaction, or if the transaction has rolled
   * back. After the commit, the event is stored separately, which is reported as a dual write. The
   * event of an event listener joins the transaction that has caused its call, if that is open.
   */
  default Mono<UUID> publish(Object event) {
    return publishAll(List.of(event)).map(ids -> ids.get(0));
  }

  /** Writes events like {@link #publish}, in order and in one statement, and emits their IDs. */
  Mono<List<UUID>> publishAll(Collection<?> events);
}
