package org.outboxconnect.spring.internal.publish;

import java.lang.reflect.Field;
import java.sql.Connection;
import java.util.function.UnaryOperator;
import org.hibernate.SessionEventListener;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.resource.jdbc.spi.LogicalConnectionImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * Replaces the connection of a Hibernate session with a proxy for one transaction. Hibernate has no
 * listener that sees {@code doWork}, so this class sets a private field. If that is impossible,
 * {@link #isReplaced} stays false.
 */
final class HibernateConnection implements SessionEventListener {
  private static final long serialVersionUID = 1L;
  private static final String QUERIES = "org.hibernate.sql.exec.";

  private final transient LogicalConnectionImplementor logical;
  private final transient @Nullable Field field;

  /** Creates the proxy; null once it has done so, or the transaction has ended. */
  private transient @Nullable UnaryOperator<Connection> wrapper;

  private transient @Nullable Connection original;
  private transient @Nullable Connection proxy;
  private boolean isAcquiredForQuery;

  HibernateConnection(SessionImplementor session, UnaryOperator<Connection> wrapper) {
    this.logical = session.getJdbcCoordinator().getLogicalConnection();
    Field found =
        ReflectionUtils.findField(logical.getClass(), "physicalConnection", Connection.class);
    this.field = found != null && found.trySetAccessible() ? found : null;
    this.wrapper = wrapper;
    if (logical.isPhysicallyConnected()) {
      replace();
    } else {
      session.addEventListeners(this);
    }
  }

  /**
   * Replaces the connection, unless Hibernate has acquired it for another purpose than a query. In
   * that case, {@code doWork} may have handed it out.
   */
  void connect() {
    if (!logical.isPhysicallyConnected() || isAcquiredForQuery) {
      replace();
    }
  }

  @Override
  public void jdbcConnectionAcquisitionEnd() {
    isAcquiredForQuery =
        wrapper != null
            && StackWalker.getInstance()
                .walk(frames ->
                    frames
                        .dropWhile(frame -> !frame.getMethodName().equals("getPhysicalConnection"))
                        .limit(2)
                        .anyMatch(frame -> frame.getClassName().startsWith(QUERIES)));
  }

  @Override
  public void jdbcPrepareStatementStart() {
    connect();
  }

  private void replace() {
    if (field != null && wrapper != null) {
      original = logical.getPhysicalConnection();
      proxy = wrapper.apply(original);
      wrapper = null;
      ReflectionUtils.setField(field, logical, proxy);
    }
  }

  @SuppressWarnings("ReferenceEquality") // The proxy equals its target.
  boolean isReplaced() {
    return field != null && proxy != null && ReflectionUtils.getField(field, logical) == proxy;
  }

  /** Gives the session its own connection back, because it can outlive the transaction. */
  void restore() {
    wrapper = null;
    if (field != null && isReplaced()) {
      ReflectionUtils.setField(field, logical, original);
    }
  }
}
