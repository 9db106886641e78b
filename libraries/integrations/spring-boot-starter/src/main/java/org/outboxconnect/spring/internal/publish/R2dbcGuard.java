package org.outboxconnect.spring.internal.publish;

import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.InfrastructureProxy;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.reactive.TransactionContext;
import reactor.core.publisher.Mono;

/**
 * Makes each {@link R2dbcTransactionManager} bean run its transactions on a {@link
 * GuardedConnection}, so that a cancelled transaction rolls back as a whole. The application's
 * {@code ConnectionFactory} bean is not replaced, and work outside a transaction is unaffected.
 */
final class R2dbcGuard implements BeanPostProcessor {

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (bean instanceof R2dbcTransactionManager manager) {
      ConnectionFactory target = manager.getConnectionFactory();
      if (target != null && !(target instanceof Guarding) && isSupported(target)) {
        manager.setConnectionFactory(new Guarding(target));
      }
    }
    return bean;
  }

  private static boolean isSupported(ConnectionFactory connections) {
    try {
      return R2dbcOutbox.supports(connections.getMetadata().getName());
    } catch (UnsupportedOperationException routerWithoutDefault) {
      return false;
    }
  }

  /**
   * The transaction manager's view of the application's factory. As an {@link InfrastructureProxy},
   * it makes Spring bind the transaction's connection to the application's factory, which is where
   * {@code DatabaseClient} and the repositories look for it.
   */
  private record Guarding(ConnectionFactory target)
      implements ConnectionFactory, InfrastructureProxy {

    @Override
    public Mono<Connection> create() {
      return Mono.deferContextual(context ->
          context.hasKey(TransactionContext.class)
              ? guarded(Mono.<Connection>from(target.create()).contextWrite(context))
              : Mono.from(target.create()));
    }

    /**
     * Handles a cancellation that arrives before Spring has begun the transaction. Only such a
     * cancellation reaches the returned Mono. It is not passed on, because the pool would take the
     * connection back while BEGIN is in flight, and hand out an open transaction.
     */
    private static Mono<Connection> guarded(Mono<Connection> connection) {
      GuardedConnection guard = new GuardedConnection();
      return connection.map(guard::wrap).cache().doOnCancel(guard::abandon);
    }

    @Override
    public ConnectionFactoryMetadata getMetadata() {
      return target.getMetadata();
    }

    @Override
    public Object getWrappedObject() {
      return target instanceof InfrastructureProxy proxy ? proxy.getWrappedObject() : target;
    }
  }
}
