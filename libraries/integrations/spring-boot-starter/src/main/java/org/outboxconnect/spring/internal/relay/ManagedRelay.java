package org.outboxconnect.spring.internal.relay;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.relay.RelayHealth;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.SmartLifecycle;

/**
 * Starts and stops the embedded relay with the application. The relay starts before the web server
 * and the Kafka listeners, and stops only when no bean can send events any more.
 */
public final class ManagedRelay implements SmartLifecycle, DisposableBean {

  private final Supplier<OutboxRelay> starter;
  private final Supplier<Optional<TenantRelays>> tenantFinder;
  private final AtomicBoolean hasStarted = new AtomicBoolean();
  private volatile boolean isClosing;
  private volatile @Nullable OutboxRelay relay;
  private volatile Optional<TenantRelays> tenants = Optional.empty();

  ManagedRelay(Supplier<OutboxRelay> starter, Supplier<Optional<TenantRelays>> tenantFinder) {
    this.starter = starter;
    this.tenantFinder = tenantFinder;
  }

  @Override
  public void start() {
    hasStarted.set(true);
    relay = starter.get();
    tenants = tenantFinder.get();
    tenants.ifPresent(TenantRelays::start);
  }

  /**
   * Starts the relay now, unless it has been started before. This is needed if the application,
   * while it is still starting, publishes an event that names its own topic. The relay has to
   * register its list of such topics with the outbox before that event is written.
   */
  public void startEarly() {
    if (!hasStarted.get() && !hasStarted.getAndSet(true)) {
      start();
    }
  }

  /**
   * Keeps the relay running until this bean is destroyed. It is called when the application closes,
   * because other beans can send until they are destroyed.
   */
  void runUntilDestroyed() {
    isClosing = true;
  }

  @Override
  public void stop() {
    if (!isClosing) {
      destroy();
    }
  }

  @Override
  public void destroy() {
    hasStarted.set(true);
    OutboxRelay running = relay;
    Optional<TenantRelays> others = tenants;
    relay = null;
    tenants = Optional.empty();
    if (running != null) {
      others.ifPresentOrElse(relays -> relays.closeWith(running), running::close);
    }
  }

  @Override
  public boolean isRunning() {
    return relay != null;
  }

  @Override
  public int getPhase() {
    return 0;
  }

  /** Wakes the relay, if it is running, so that it polls at once. Call it after a commit. */
  public void wakeUp() {
    OutboxRelay running = relay;
    if (running != null) {
      running.wakeUp();
    }
  }

  /** Returns the relay's health; empty before the relay is started, and after it is stopped. */
  public Optional<RelayHealth> health() {
    return Optional.ofNullable(relay).map(OutboxRelay::health);
  }

  /** Why a relay does not publish; null if it does. */
  public static @Nullable String problemOf(RelayHealth health) {
    return health.isRunning()
        ? health.problem()
        : "The relay's thread has died. Restart the application.";
  }

  /**
   * Returns the action that notes this connection's database and wakes its tenant's relay. An
   * application with a database for each tenant can run a relay for each of them (see {@link
   * TenantRelays}). Run the action after the commit of the transaction that has published on this
   * connection.
   */
  public Runnable afterCommitOn(Connection connection) throws SQLException {
    String database = TenantRelays.databaseOf(connection);
    return () -> tenants.ifPresent(relays -> relays.committedIn(database));
  }

  /** Returns why events wait in databases other than the default one, by tenant. */
  public Map<String, String> tenantProblems() {
    return tenants.map(TenantRelays::problems).orElse(Map.of());
  }
}
