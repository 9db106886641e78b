package org.outboxconnect.spring.internal.operations;

import static java.util.Objects.requireNonNull;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.RelayHealth;
import org.outboxconnect.schema.internal.OutboxProblem;
import org.outboxconnect.spring.internal.ConsumerStates;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.spring.internal.relay.ManagedRelay;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.sql.internal.SqlDatabase;
import org.outboxconnect.sql.internal.admin.SqlAdmin;
import org.outboxconnect.storeadmin.OutboxAdmin;
import org.outboxconnect.storeadmin.StoreAdminException;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.core.RowCallbackHandler;

/**
 * Down if a listener or the embedded relay has died, or the outbox is missing. A late relay is only
 * a detail: the application can still take writes, and restarting it would not help.
 */
final class HealthCheck {

  private static final String STATUS =
      """
      SELECT *, round(extract(epoch FROM max_event_age))::bigint AS max_event_seconds,
        relay = 'unknown' AND possible_gap IS NULL AND NOT EXISTS (SELECT FROM pg_catalog.pg_publication WHERE starts_with(pubname, publication_name)) AS is_new
      FROM %s.outbox_status WHERE pg_catalog.to_regclass(outbox_table) = ?::bigint::oid
      """;

  /** Reading the status needs a privilege that a role with only outbox_writer lacks. */
  private static final String FIND =
      """
      SELECT class.oid::bigint, (
        SELECT pronamespace::regnamespace::text FROM pg_catalog.pg_proc AS function
        WHERE proname = 'outbox_read_status' AND proowner = relowner AND has_function_privilege(function.oid, 'EXECUTE')
        ORDER BY pronamespace = relnamespace DESC LIMIT 1) AS home
      FROM pg_catalog.pg_class AS class WHERE class.oid = pg_catalog.to_regclass(?)
      """;

  private final JdbcTemplate jdbc;
  private final OutboxProperties properties;
  private final Supplier<@Nullable ConsumerStates> consumers;
  private final Supplier<@Nullable ManagedRelay> relay;

  /** The result, independent of Boot's version. */
  record Result(boolean up, Map<String, Object> details) {}

  HealthCheck(
      DataSource dataSource,
      OutboxProperties properties,
      Supplier<@Nullable ConsumerStates> consumers,
      Supplier<@Nullable ManagedRelay> relay) {
    this.relay = relay;
    this.jdbc = new JdbcTemplate(dataSource);
    this.properties = properties;
    this.consumers = consumers;
    jdbc.setQueryTimeout(2);
  }

  Result check() {
    Map<String, Object> details = new LinkedHashMap<>();
    ConsumerStates states = consumers.get();
    Map<String, Boolean> running = states == null ? Map.of() : states.running();
    running.forEach(
        (name, alive) -> details.put("consumer " + name, alive ? "running" : "stopped"));
    if (states != null) {
      states.delays().forEach((name, delay) -> details.put("consumer " + name + " problem", delay));
    }
    boolean usable = !properties.getMigrations().isOutbox() || describeOutbox(details);
    boolean isRelayAlive =
        Optional.ofNullable(relay.get())
            .flatMap(ManagedRelay::health)
            .map(health -> describeRelay(health, details))
            .orElse(true);
    Optional.ofNullable(relay.get())
        .map(ManagedRelay::tenantProblems)
        .filter(problems -> !problems.isEmpty())
        .ifPresent(problems -> details.put("relayTenantProblems", problems));
    return new Result(usable && isRelayAlive && !running.containsValue(false), details);
  }

  private static boolean describeRelay(RelayHealth health, Map<String, Object> details) {
    details.put("relayInstance", health.instance());
    details.put("relayBuckets", health.buckets());
    String problem =
        health.isRunning()
            ? health.problem()
            : "The relay's thread has died. Restart the application.";
    if (problem != null) {
      details.put("relayProblem", problem);
    }
    return health.isRunning();
  }

  private boolean describeOutbox(Map<String, Object> details) {
    try {
      if (Boolean.TRUE.equals(jdbc.execute((ConnectionCallback<Boolean>) SqlMigrator::supports))) {
        return describeOtherDatabase(details);
      }
      String table = properties.quotedTable();
      List<Map<String, Object>> found = jdbc.queryForList(FIND, table);
      if (found.isEmpty()) {
        details.put("problem", "Table %s does not exist".formatted(table));
        return false;
      }
      Object home = found.get(0).get("home");
      if (home != null) {
        RowCallbackHandler describe = row -> describeStatus(row, details);
        jdbc.query(STATUS.formatted(home), describe, found.get(0).get("oid"));
      }
    } catch (DataAccessException | StoreAdminException e) {
      details.put("problem", "outbox_status is unreadable"); // Boot's db indicator covers an outage
    }
    return true;
  }

  private boolean describeOtherDatabase(Map<String, Object> details) {
    OutboxAdmin outbox =
        new SqlAdmin(new SqlDatabase(requireNonNull(jdbc.getDataSource()), Duration.ofSeconds(2)))
            .outbox(properties.getTable());
    if (!outbox.isInstalled()) {
      details.put("problem", "Table %s does not exist".formatted(outbox.name()));
      return false;
    }
    details.put("relay", "polling");
    details.put("maxEventAgeSeconds", outbox.status().oldestAge().toSeconds());
    return true;
  }

  private static void describeStatus(ResultSet row, Map<String, Object> details)
      throws SQLException {
    details.put("relay", row.getString("relay"));
    Object age = row.getObject("max_event_seconds");
    if (age != null) {
      details.put("maxEventAgeSeconds", age);
    }
    OutboxProblem problem = OutboxProblem.read(row);
    if (problem != null) {
      details.put(
          "problem",
          row.getBoolean("is_new") && problem.code().equals("slot_missing")
              ? "Events stay in the table until the first installation of a relay. Set outbox.relay.enabled=true, or run outboxctl install (docs/guides/install.md)."
              : problem.text());
      details.put("problemCode", problem.code());
    }
  }
}
