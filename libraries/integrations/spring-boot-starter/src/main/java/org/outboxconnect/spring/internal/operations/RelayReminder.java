package org.outboxconnect.spring.internal.operations;

import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.outboxconnect.client.CurrentTransaction;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.ReactiveOutbox;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Warns once, after a migration has changed the outbox's schema, that a DBA has to run the files in
 * {@code schema/admin}. Those files set up the roles, the publication and the slot. The warning is
 * logged only when there is a sign that the outbox is used. For example, an event has been
 * committed, or an application bean depends on a bean that writes events. A service that only
 * consumes events gets no warning.
 */
public final class RelayReminder implements SmartInitializingSingleton {

  private static final Log LOG = LogFactory.getLog(RelayReminder.class);

  private final ConfigurableListableBeanFactory beans;
  private final AtomicBoolean isDue;
  private final boolean isKnownToBeUsed;

  RelayReminder(ConfigurableListableBeanFactory beans, boolean isDue, boolean isKnownToBeUsed) {
    this.beans = beans;
    this.isDue = new AtomicBoolean(isDue);
    this.isKnownToBeUsed = isKnownToBeUsed;
  }

  @Override
  public void afterSingletonsInstantiated() {
    if (isDue.get() && (isKnownToBeUsed || hasWriter())) {
      noteUse();
    }
  }

  /**
   * Notes that the outbox is used, and logs the warning if it is needed and has not been logged
   * yet. Call this method for each committed event. The check at startup is not enough, because it
   * cannot detect an application that publishes only from lazy beans or through Spring's
   * application events.
   */
  public void noteUse() {
    if (isDue.get() && isDue.getAndSet(false)) {
      LOG.warn(
          "The outbox schema has changed. A DBA must run the files in schema/admin for the new objects. After a first installation, events stay in the table until then."
              + " [Hint: see docs/guides/install.md; or set outbox.relay.enabled=true to relay from this application]");
    }
  }

  private boolean hasWriter() {
    return Stream.of(
            Outbox.class, ReactiveOutbox.class, OutboxWriter.class, CurrentTransaction.class)
        .flatMap(type -> Stream.of(beans.getBeanNamesForType(type, true, false)))
        .flatMap(name -> Stream.of(beans.getDependentBeans(name)))
        .anyMatch(name -> !isOurs(name));
  }

  private boolean isOurs(String bean) {
    Class<?> type = beans.containsBean(bean) ? beans.getType(bean) : null;
    return type != null && type.getName().startsWith(OutboxProperties.class.getPackageName());
  }
}
