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
   * Starts the relay now, unless it has been started before.
   *
   * <p>An event can name its own topic instead of using the topic of its aggregate type. The outbox
   * accepts such an event only if the topic is on a list that is stored in the database. The relay
   * stores that list when it starts. But the application can publish an event with its own topic
   * during startup, before Spring has started the relay. The Spring Boot starter then calls this
   * method first, so that the list is stored before the event is written.
   */
  public void startEarly() {
    if (!hasStarted.get() && !hasStarted.getAndSet(true)) {
      start();
    }
  }

  /**
   * Makes {@link #stop} do nothing, so that the relay runs until this bean is destroyed. {@link
   * ShutdownOrder} calls this method when the application closes. Spring stops all lifecycle beans
   * before it destroys any bean. Without this method, the relay would therefore stop while other
   * beans can still send events.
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

  /** Returns the reason why a relay cannot publish events, or null if the relay is healthy. */
  public static @Nullable String problemOf(RelayHealth health) {
    return health.isRunning()
        ? health.problem()
        : "The relay's thread has died. Restart the application.";
  }

  /**
   * Returns an action that notes that this connection's database has received events, and wakes
   * that database's relay. Run the action after committing a transaction that has published events
   * on the connection. The action matters only to an application that has a database and a relay
   * for each tenant; see {@link TenantRelays}.
   */
  public Runnable afterCommitOn(Connection connection) throws SQLException {
    String database = TenantRelays.databaseOf(connection);
    return () -> tenants.ifPresent(relays -> relays.committedIn(database));
  }

  /**
   * Returns the problems that keep the events in the tenants' databases from being published. The
   * map has one entry for each affected tenant. It does not cover the application's default
   * database.
   */
  public Map<String, String> tenantProblems() {
    return tenants.map(TenantRelays::problems).orElse(Map.of());
  }
}
