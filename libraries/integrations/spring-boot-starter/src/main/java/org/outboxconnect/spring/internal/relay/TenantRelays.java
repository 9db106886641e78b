package org.outboxconnect.spring.internal.relay;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.internal.Failures;
import org.outboxconnect.contract.internal.Daemons;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.spring.internal.DataSources;
import org.outboxconnect.sql.internal.Sql;

/**
 * Runs a relay for each tenant's database in a multi-tenant application. This class also reports
 * every database that has received events but has no relay. Thread-safe.
 *
 * <p>Such an application has a routing data source, called the <i>router</i> here, which takes each
 * connection from one of several target data sources. The application's own relay reads only the
 * target that the router selects when no tenant is set. This class treats each of the other targets
 * as a <i>tenant</i>, and searches the router for new tenants every two seconds.
 */
final class TenantRelays {

  private static final Log LOG = LogFactory.getLog(TenantRelays.class);
  private static final long INTERVAL_SECONDS = 2;
  private static final long LAST_SEARCH_SECONDS = 10;
  private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(30);

  private final DataSource primary;
  private final Function<DataSource, OutboxRelay> starter;
  private final Map<DataSource, Tenant> tenants = new ConcurrentHashMap<>();
  private final Set<String> written = ConcurrentHashMap.newKeySet();
  private final ScheduledExecutorService thread;
  private Map<String, String> logged = Map.of();

  /**
   * The databases that had already received events ({@link #written}) when the last search for new
   * tenants began. Only these databases can be reported as having no relay. If a database received
   * its first events after that search began, a report would be premature, because the next search
   * may still start a relay for it.
   */
  private volatile Set<String> reviewed = Set.of();

  private volatile @Nullable String primaryDatabase;
  private volatile boolean isClosed;

  /**
   * One target of the router, with either its relay or the problem that keeps the relay from
   * starting. A read replica needs no relay, so both {@code relay} and {@code problem} are null for
   * it.
   */
  private record Tenant(
      String key,
      String database,
      @Nullable OutboxRelay relay,
      @Nullable String problem,
      long nanos) {}

  TenantRelays(DataSource primary, Function<DataSource, OutboxRelay> starter) {
    this.primary = primary;
    this.starter = starter;
    thread = Executors.newSingleThreadScheduledExecutor(Daemons.named("outbox-relay-tenants-1"));
  }

  void start() {
    var _ =
        thread.scheduleWithFixedDelay(
            Daemons.repeatable(this::refresh), 0, INTERVAL_SECONDS, TimeUnit.SECONDS);
  }

  /**
   * Returns a string that identifies a connection's database. It is the JDBC URL without parameters
   * and credentials. The connection's catalog is appended, unless the URL already ends with that
   * catalog.
   */
  static String databaseOf(Connection connection) throws SQLException {
    String url =
        String.valueOf(connection.getMetaData().getURL())
            .replaceFirst("(?s)[?;].*", "")
            .replaceFirst("//[^/]*@", "//");
    String catalog = connection.getCatalog();
    return catalog == null || url.endsWith("/" + catalog) ? url : url + " " + catalog;
  }

  void committedIn(String database) {
    written.add(database);
    for (Tenant tenant : tenants.values()) {
      if (tenant.relay != null && tenant.database.equals(database)) {
        tenant.relay.wakeUp();
      }
    }
  }

  private void refresh() {
    try {
      Set<String> databases = new HashSet<>(written);
      Map<DataSource, String> targets = targets();
      tenants.forEach((source, tenant) -> {
        if (!targets.containsKey(source)) {
          tenants.remove(source);
          written.remove(tenant.database);
          stop(tenant);
        }
      });
      targets.forEach(this::startIfDue);
      if (primaryDatabase == null && !written.isEmpty()) {
        try (Connection connection = primary.getConnection()) {
          primaryDatabase = databaseOf(connection);
        }
      }
      databases.retainAll(written);
      reviewed = databases;
      logNewProblems();
    } catch (SQLException | RuntimeException e) {
      LOG.debug("Cannot inspect the data sources, retrying: " + e.getClass().getName());
    }
  }

  /**
   * Returns the router's targets with their keys. It omits the target that the router selects when
   * no tenant is set, because the application's own relay reads that target.
   */
  private Map<DataSource, String> targets() {
    Map<DataSource, String> targets = new HashMap<>();
    DataSources.router(primary)
        .ifPresent(router -> {
          router.getResolvedDataSources().forEach((key, each) -> targets.put(each, "" + key));
          DataSources.currentTarget(router).ifPresent(targets.keySet()::remove);
        });
    return targets;
  }

  private void startIfDue(DataSource source, String key) {
    Tenant known = tenants.get(source);
    if (isClosed
        || (known != null
            && (known.relay != null || System.nanoTime() - known.nanos < RETRY_NANOS))) {
      return;
    }
    Tenant tenant = startRelay(source, key);
    tenants.put(source, tenant);
    if (isClosed) {
      stop(tenant);
    }
  }

  private Tenant startRelay(DataSource source, String key) {
    String database = "";
    try {
      boolean isReplica;
      try (Connection connection = source.getConnection()) {
        database = databaseOf(connection);
        isReplica = isReadOnly(connection);
      }
      return new Tenant(
          key, database, isReplica ? null : starter.apply(source), null, System.nanoTime());
    } catch (SQLException | RuntimeException e) {
      String problem =
          database.isEmpty()
              ? "Cannot connect: %s. [Hint: check that its database exists and accepts the login]"
                  .formatted(Failures.describe(e))
              : e.getMessage();
      return new Tenant(key, database, null, String.valueOf(problem), System.nanoTime());
    }
  }

  private static boolean isReadOnly(Connection connection) throws SQLException {
    Optional<Sql> other = Sql.of(connection);
    if (connection.isReadOnly()) {
      return true;
    } else if (other.isPresent()) {
      return other.get().dialect().check(connection, List.of()).stream()
          .anyMatch(finding -> finding.rule().equals(Sql.READ_ONLY_RULE));
    }
    return Queries.query(connection, "SHOW transaction_read_only", row -> row.getBoolean(1))
        .contains(true);
  }

  /**
   * Returns the problems that keep events from being published. The map's key is the tenant's key
   * in the router. For a database that belongs to no tenant, the key is the result of {@link
   * #databaseOf}.
   */
  Map<String, String> problems() {
    Map<String, String> problems = new TreeMap<>();
    if (primaryDatabase != null) {
      reviewed.forEach(database ->
          problems.put(
              database,
              "This application has published events there, but does not relay them. [Hint: make it a target of the routing DataSource, or run a relay for it]"));
      problems.remove(primaryDatabase);
    }
    for (Tenant tenant : tenants.values()) {
      problems.remove(tenant.database);
      String problem =
          tenant.relay == null ? tenant.problem : ManagedRelay.problemOf(tenant.relay.health());
      if (problem != null) {
        problems.put(tenant.key, problem);
      }
    }
    return problems;
  }

  /** Logs the new problems of databases without a relay. A running relay logs its own problems. */
  private void logNewProblems() {
    Map<String, String> problems = problems();
    tenants.values().stream()
        .filter(each -> each.relay != null)
        .forEach(each -> problems.remove(each.key));
    problems.forEach((tenant, problem) -> {
      if (!problem.equals(logged.get(tenant))) {
        LOG.warn("The outbox of [%s] is not relayed: %s".formatted(tenant, problem));
      }
    });
    logged = problems;
  }

  private static void stop(Tenant tenant) {
    if (tenant.relay != null) {
      tenant.relay.close();
    }
  }

  /**
   * Closes the application's relay and those of all tenants. A closing relay first publishes its
   * waiting events. All relays do so concurrently, so that the shutdown time does not grow with
   * their number.
   */
  void closeWith(OutboxRelay application) {
    List<CompletableFuture<Void>> closing = new ArrayList<>(List.of(closeAsync(application)));
    try {
      if (!reviewed.containsAll(written)) {
        // Search for tenants once more, because a tenant that has just received its first events
        // may have no relay yet.
        thread.submit(this::refresh).get(LAST_SEARCH_SECONDS, TimeUnit.SECONDS);
      }
    } catch (ExecutionException | TimeoutException e) {
      LOG.warn("Cannot check that every tenant has a relay, so events may wait for the next start");
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    isClosed = true;
    thread.shutdown();
    tenants.values().stream()
        .flatMap(tenant -> Stream.ofNullable(tenant.relay))
        .forEach(relay -> closing.add(closeAsync(relay)));
    closing.forEach(CompletableFuture::join);
  }

  private static CompletableFuture<Void> closeAsync(OutboxRelay relay) {
    return CompletableFuture.runAsync(
        relay::close, task -> Daemons.named("outbox-relay-close").newThread(task).start());
  }
}
