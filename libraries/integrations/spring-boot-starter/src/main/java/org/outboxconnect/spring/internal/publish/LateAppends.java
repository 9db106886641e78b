package org.outboxconnect.spring.internal.publish;

import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.spring.Outbox;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Makes each {@link OutboxWriter} bean commit the events that are appended on the connection of a
 * transaction that has ended. Spring hands that connection to its callbacks after a commit, and
 * does not commit it again.
 */
record LateAppends(ObjectProvider<Outbox> outbox) implements BeanPostProcessor {

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (bean instanceof OutboxWriter writer) {
      return writer.divertedBy((connection, events) ->
          TransactionTracker.hasJustEnded()
              && outbox.getIfUnique() instanceof JdbcOutbox jdbc
              && jdbc.storeIfEnded(writer, connection, events));
    }
    return bean;
  }
}
