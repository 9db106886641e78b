package org.outboxconnect.spring.internal.inbox;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.MessageContext;
import org.outboxconnect.spring.internal.DataSources;
import org.outboxconnect.spring.internal.migrations.Migrations;
import org.springframework.beans.factory.BeanFactory;

/**
 * Prepares the consumer's thread for the transaction in which a listener processes a message.
 * Before that transaction begins, the application's {@code MessageContext} beans must be opened.
 * Such a context sets thread state, such as the current tenant, for one message. The attributes of
 * the listener's {@code @Transactional} must also be selected, because the starter begins the
 * transaction with those attributes.
 */
final class ListenerContexts {

  private static final Log LOG = LogFactory.getLog(ListenerContexts.class);

  private final BeanFactory beans;
  private final SpringTransactionRunner transactions;
  private final Set<DataSource> prepared = new HashSet<>();

  ListenerContexts(BeanFactory beans, SpringTransactionRunner transactions) {
    this.beans = beans;
    this.transactions = transactions;
  }

  /**
   * Checks the transaction managers that a consumer's listeners specify in {@code @Transactional}.
   * If a manager uses a database other than the application's primary database, this method also
   * installs an inbox in that database.
   */
  synchronized void prepare(ListenerMethods dispatch) {
    if (prepared.add(transactions.dataSource(""))) {
      transactions.observeTransactionalBeans();
      warnIfRouting(transactions.dataSource(""));
    }
    for (ListenerTransaction transaction : dispatch.transactions()) {
      DataSource database = transactions.dataSource(transaction.manager());
      if (prepared.add(database)) {
        warnIfRouting(database);
        beans
            .getBeanProvider(Migrations.class)
            .ifAvailable(migrations -> migrations.migrateInbox(database));
      }
    }
  }

  private void warnIfRouting(DataSource database) {
    if (DataSources.router(database).isPresent()
        && beans.getBeanProvider(MessageContext.class).stream().findAny().isEmpty()) {
      LOG.warn(
          "Inbox listeners use a routing DataSource. Their transaction begins before they are called, so a listener that selects a tenant fails. [Hint: select it in a MessageContext bean; see docs/guides/tenants.md]");
    }
  }

  /**
   * Returns one context that opens all {@code MessageContext} beans, and then selects the
   * transaction attributes of the message's listener. The result is null if there are no such beans
   * and all listeners use the default attributes. A null result lets the consumer apply a whole
   * poll in one transaction. With any context, even one that does nothing, the consumer would need
   * a transaction for each record.
   */
  @Nullable MessageContext of(ListenerMethods dispatch) {
    List<MessageContext> contexts =
        new ArrayList<>(beans.getBeanProvider(MessageContext.class).orderedStream().toList());
    if (!dispatch.transactions().stream()
        .allMatch(each -> transactions.isSame(each, ListenerTransaction.UNDECLARED))) {
      contexts.add(message -> transactions.select(dispatch.transaction(message)));
    }
    return contexts.stream().reduce(ListenerContexts::nested).orElse(null);
  }

  // The compiler's warning is suppressed because the try statements exist only to close their
  // resources, and never refer to them.
  @SuppressWarnings("try")
  private static MessageContext nested(MessageContext outer, MessageContext inner) {
    return message -> {
      AutoCloseable first = outer.open(message);
      AutoCloseable second;
      try {
        second = inner.open(message);
      } catch (Throwable failure) {
        try (first) {
          throw failure;
        }
      }
      return first == null
          ? second
          : () -> {
            try (first;
                second) {
              // The empty try statement closes the inner context first, and then the outer context.
            }
          };
    };
  }
}
