package org.outboxconnect.spring.internal.inbox;

import static java.util.Objects.requireNonNull;

import java.sql.Connection;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxMessage;
import org.outboxconnect.client.consumer.TransactionRunner;
import org.outboxconnect.spring.internal.CurrentMessages;
import org.outboxconnect.spring.internal.DataSources;
import org.outboxconnect.spring.internal.StatementHook;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.BeanFactoryAnnotationUtils;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.function.SingletonSupplier;

/** Runs a consumer's transactions through the application's transaction manager. */
final class SpringTransactionRunner implements TransactionRunner {

  private static final TransactionDefinition CURRENT =
      new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_SUPPORTS);

  private final BeanFactory beans;
  private final Supplier<Target> primary;
  private final Map<String, Target> named = new ConcurrentHashMap<>();
  private final ListenerGuard guard = new ListenerGuard();

  // The transaction manager and attributes that select() has chosen for this thread. The
  // ThreadLocal is not static, because each application context needs its own. It does not leak,
  // because its value is removed after use.
  @SuppressWarnings("ThreadLocalUsage")
  private final ThreadLocal<@Nullable Target> selected = new ThreadLocal<>();

  private record Target(
      PlatformTransactionManager manager, DataSource dataSource, TransactionDefinition definition) {
    Target(PlatformTransactionManager manager, DataSource dataSource) {
      this(
          manager,
          DataSources.resourceKey(dataSource),
          ListenerTransaction.UNDECLARED.definition());
    }
  }

  /**
   * Creates a runner that looks up the transaction manager and the data source only on first use,
   * because an application that only publishes events may not have those beans.
   */
  SpringTransactionRunner(BeanFactory beans) {
    this.beans = beans;
    primary =
        SingletonSupplier.of(() ->
            new Target(
                unique(
                    beans.getBeanProvider(PlatformTransactionManager.class),
                    "PlatformTransactionManager"),
                unique(beans.getBeanProvider(DataSource.class), "DataSource")));
  }

  private Target current() {
    Target target = selected.get();
    return target == null ? primary.get() : target;
  }

  /**
   * Returns the transaction manager with this bean name or qualifier, together with its data
   * source. An empty name selects the primary manager.
   */
  private Target resolve(String name) {
    return name.isEmpty() ? primary.get() : named.computeIfAbsent(name, this::lookUp);
  }

  private Target lookUp(String qualifier) {
    PlatformTransactionManager manager = managerOf(qualifier);
    return DataSources.of(manager)
        .filter(source -> !manager.equals(primary.get().manager))
        .map(source -> new Target(manager, source))
        .orElseGet(primary);
  }

  private PlatformTransactionManager managerOf(String qualifier) {
    String name =
        beans instanceof ConfigurableBeanFactory factory
            ? requireNonNull(factory.resolveEmbeddedValue(qualifier))
            : qualifier;
    return BeanFactoryAnnotationUtils.qualifiedBeanOfType(
        beans, PlatformTransactionManager.class, name);
  }

  /**
   * Whether a listener that names this manager has a second transaction beside that of its inbox
   * row. That is the case if the manager has no data source.
   */
  boolean commitsSeparately(String qualifier) {
    return !qualifier.isEmpty() && !resolve(qualifier).manager.equals(managerOf(qualifier));
  }

  /** Whether two listeners can share a transaction. */
  boolean isSame(ListenerTransaction first, ListenerTransaction second) {
    return resolve(first.manager()).equals(resolve(second.manager())) && first.beginsLike(second);
  }

  /**
   * Makes {@link #run} use the wanted transaction manager and attributes on this thread, until the
   * returned object is closed. Returns null if the wanted manager and attributes are the defaults,
   * because nothing has to change then.
   */
  @Nullable AutoCloseable select(ListenerTransaction wanted) {
    if (isSame(wanted, ListenerTransaction.UNDECLARED)) {
      return null;
    }
    Target target = resolve(wanted.manager());
    selected.set(new Target(target.manager, target.dataSource, wanted.definition()));
    return selected::remove;
  }

  /**
   * Lets the {@link ListenerGuard} observe the application's transactional beans. A listener may
   * call such a bean, and the bean may request a database or an isolation level that the listener's
   * transaction cannot provide. The guard then fails the listener. Call this method once, when the
   * first listener is registered.
   */
  void observeTransactionalBeans() {
    if (beans instanceof ConfigurableBeanFactory factory) {
      JoinObserver.install(factory, guard, primary.get().dataSource);
    }
  }

  private static <T> T unique(ObjectProvider<T> beans, String type) {
    T bean = beans.getIfUnique();
    if (bean == null) {
      throw new IllegalStateException(
          "Inbox listeners need exactly one %s bean. [Hint: configure spring.datasource.url, or mark the bean for the inbox's database @Primary; with R2DBC, define no DataSource, and consume as docs/guides/reactive.md shows]"
              .formatted(type));
    }
    return bean;
  }

  /**
   * Returns the data source of the named transaction manager. It fails if a required bean is
   * missing or ambiguous.
   */
  DataSource dataSource(String manager) {
    return resolve(manager).dataSource;
  }

  /**
   * Returns the data sources that have an inbox: the primary data source, and the data source of
   * each transaction manager that a listener names.
   */
  Set<DataSource> dataSources() {
    Set<DataSource> all = new LinkedHashSet<>(List.of(dataSource("")));
    named.values().forEach(target -> all.add(target.dataSource));
    return all;
  }

  @Override
  public <T> T run(Work<T> work) throws Exception {
    return CurrentMessages.collect(() -> inTransaction(work));
  }

  private <T> T inTransaction(Work<T> work) throws Exception {
    TransactionStatus transaction = current().manager.getTransaction(current().definition);
    T result;
    try {
      result = onConnection(work);
    } catch (Throwable failure) {
      try {
        current().manager.rollback(transaction);
      } catch (RuntimeException rollbackFailure) {
        failure.addSuppressed(rollbackFailure);
      }
      throw failure;
    }
    current().manager.commit(transaction);
    return result;
  }

  private <T> T onConnection(Work<T> work) throws Exception {
    DataSource source = current().dataSource;
    if (!TransactionSynchronizationManager.hasResource(source)) {
      throw new IllegalStateException(
          "Transaction manager [%s] does not manage the DataSource, so the inbox and the listener would commit separately. [Hint: mark the JDBC or JPA transaction manager of the inbox's database @Primary]"
              .formatted(current().manager.getClass().getName()));
    }
    if (DataSources.router(source).isPresent()) {
      StatementHook.install(current().manager, source, _ -> guard.beforeStatement(), false);
    }
    Connection connection = DataSourceUtils.getConnection(source);
    try {
      return work.on(connection);
    } finally {
      DataSourceUtils.releaseConnection(connection, source);
    }
  }

  /** Calls the listeners of a message in the open transaction. */
  void dispatch(ListenerMethods dispatch, Connection connection, InboxMessage message)
      throws Exception {
    guard.run(
        current().dataSource,
        connection,
        dispatch.transaction(message),
        () -> {
          dispatch.handle(connection, message);
          flush();
          return true;
        });
  }

  /**
   * Writes pending JPA changes, so that a failure to write them is attributed to the event whose
   * listener made them.
   */
  private void flush() {
    TransactionStatus participant = current().manager.getTransaction(CURRENT);
    try {
      participant.flush();
    } finally {
      // This commits nothing. It only ends this method's participation in the surrounding
      // transaction.
      current().manager.commit(participant);
    }
  }
}
