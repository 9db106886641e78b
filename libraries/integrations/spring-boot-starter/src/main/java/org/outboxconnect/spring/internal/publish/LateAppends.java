package org.outboxconnect.spring.internal.publish;

import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.spring.Outbox;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Makes each {@link OutboxWriter} bean commit the events that are appended on the connection of a
 * transaction that has ended. Spring hands that connection to its callbacks after a commit, and
 * does not commit it again. In an open transaction, the bean first writes the waiting events, so
 * that its own do not overtake them.
 */
record LateAppends(ObjectProvider<Outbox> outbox) implements BeanPostProcessor {

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (bean instanceof OutboxWriter writer) {
      return writer.divertedBy((connection, events) -> {
        TransactionTracker.innermost(_ -> true)
            .filter(Tracked::isOpen)
            .ifPresent(open -> open.sends.writeEarly());
        return TransactionTracker.hasJustEnded()
            && outbox.getIfUnique() instanceof JdbcOutbox jdbc
            && jdbc.storeIfEnded(writer, connection, events);
      });
    }
    return bean;
  }
}
