package org.outboxconnect.spring.internal.operations;

import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import javax.sql.DataSource;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.OutboxRules;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.relay.RelayHealth;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;
import org.outboxconnect.spring.internal.ConsumerStates;
import org.outboxconnect.spring.internal.IdempotentConsumers;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.spring.internal.UnsafeListeners;
import org.outboxconnect.spring.internal.relay.ManagedRelay;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import org.outboxconnect.storeadmin.internal.StoreAdminException;
import org.springframework.beans.factory.BeanFactory;

/**
 * Computes the result of the starter's health indicator, which is DOWN if a listener or the
 * embedded relay has died, or the outbox is missing. A relay that is behind appears only in the
 * health details, because the application can still take writes, and restarting the application
 * would not help.
 */
final class HealthCheck {

  private static final Duration TIMEOUT = Duration.ofSeconds(2);

  private final DataSource dataSource;
  private final OutboxProperties properties;
  private final BeanFactory beans;

  /**
   * The result of a check. It uses none of Boot's health classes, which differ between Boot 3 and
   * 4.
   */
  record Result(boolean up, Map<String, Object> details) {}

  HealthCheck(DataSource dataSource, OutboxProperties properties, BeanFactory beans) {
    this.dataSource = dataSource;
    this.properties = properties;
    this.beans = beans;
  }

  Result check() {
    Map<String, Object> details = new LinkedHashMap<>();
    ConsumerStates states = beans.getBeanProvider(ConsumerStates.class).getIfAvailable();
    Map<String, Boolean> running = new TreeMap<>(states == null ? Map.of() : states.running());
    beans
        .getBeanProvider(IdempotentConsumers.class)
        .ifAvailable(listeners -> listeners.stopped().forEach(name -> running.put(name, false)));
    running.forEach(
        (name, alive) -> details.put("consumer " + name, alive ? "running" : "stopped"));
    if (states != null) {
      states.delays().forEach((name, delay) -> details.put("consumer " + name + " problem", delay));
    }
    UnsafeListeners unsafe = beans.getBeanProvider(UnsafeListeners.class).getIfAvailable();
    if (unsafe != null && !unsafe.tolerated().isEmpty()) {
      details.put("unsafeListeners", unsafe.tolerated());
    }
    boolean usable = !properties.getMigrations().isOutbox() || describeOutbox(details);
    ManagedRelay embedded = beans.getBeanProvider(ManagedRelay.class).getIfAvailable();
    boolean isRelayAlive = embedded == null || describeRelay(embedded, details);
    return new Result(usable && isRelayAlive && !running.containsValue(false), details);
  }

  private static boolean describeRelay(ManagedRelay relay, Map<String, Object> details) {
    RelayHealth health = relay.health().orElse(null);
    if (health != null) {
      details.put("relayInstance", health.instance());
      details.put("relayBuckets", health.buckets());
      Optional.ofNullable(ManagedRelay.problemOf(health))
          .ifPresent(problem -> details.put("relayProblem", problem));
    }
    Map<String, String> tenants = relay.tenantProblems();
    if (!tenants.isEmpty()) {
      details.put("relayTenantProblems", tenants);
    }
    return health == null || health.isRunning();
  }

  private boolean describeOutbox(Map<String, Object> details) {
    try {
      return PostgresAdmin.withOutbox(
          dataSource, properties.quotedTable(), TIMEOUT, outbox -> describe(outbox, details));
    } catch (SQLException | StoreAdminException e) {
      // Do not report DOWN just because the outbox's status cannot be read. One cause is a role
      // that only writes events, and is not allowed to read the status. Another cause is a database
      // outage, which Spring Boot's own health indicator "db" already reports.
      if (!(e instanceof StoreAdminException store
          && store.kind() == StoreAdminException.Kind.INPUT)) {
        details.put("problem", "outbox_status is unreadable");
      }
      return true;
    }
  }

  private static boolean describe(OutboxAdmin outbox, Map<String, Object> details) {
    if (!outbox.isInstalled()) {
      details.put("problem", "Table %s does not exist".formatted(outbox.name()));
      return false;
    }
    RelayStatus status = outbox.status();
    details.put("relay", status.relay());
    Duration age = status.maxEventAge();
    if (age != null && (status.relayDelay() != null || status.waiting() > 0)) {
      details.put("maxEventAgeSeconds", age.toSeconds());
    }
    if (status.problem() != null && status.problemCode() != null) {
      details.put(
          "problem",
          !status.isSetUp() && status.problemCode().equals("slot_missing")
              ? "Events stay in the table until the first installation of a relay. Set outbox.relay.enabled=true, or run outboxctl install (docs/guides/install.md)."
              : status.problem());
      details.put("problemCode", status.problemCode());
    }
    Map<String, String> findings = findings(status);
    if (!findings.isEmpty()) {
      details.put("findings", findings);
    }
    return true;
  }

  /**
   * Returns the outbox's problems. Each key is the name of the {@code outboxctl doctor} rule that
   * reports the problem. The result omits the finding that the outbox needs a repair, because the
   * health detail {@code problem} already reports that.
   */
  private static Map<String, String> findings(RelayStatus status) {
    Map<String, String> findings = new LinkedHashMap<>();
    OutboxRules.of(status, Thresholds.DEFAULTS).diagnoses().stream()
        .filter(found -> found.kind() != Condition.NEEDS_REPAIR && !found.kind().isUnknown())
        .forEach(found -> findings.put(found.kind().rule(), found.cause()));
    return findings;
  }
}
