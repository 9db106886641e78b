package org.outboxconnect.diagnosis.internal.observe;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.DeadLetters;
import org.outboxconnect.diagnosis.internal.sample.Discovery;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;
import org.outboxconnect.schema.internal.SchemaPart;
import org.outboxconnect.schema.internal.admin.PostgresInboxAdmin;
import org.outboxconnect.schema.internal.admin.PostgresStatus;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/**
 * Discovers the outboxes and inboxes of a database. If the outboxes' status cannot be read, for
 * example because a table is locked, this class keeps the outboxes from the last successful read.
 * Otherwise the outboxes would disappear, and a firing alert about one of them would look resolved.
 * Not thread-safe.
 */
final class RegistryProbe {

  /**
   * Finds the schemas that contain an outbox installation or an inbox.
   *
   * <p>The query recognizes those schemas by the names of their functions and tables. Any role can
   * create objects with these names, and reading such an object must not run that role's code with
   * the monitor's privileges. The query therefore accepts {@code outbox_read_status} only if it is
   * a security definer function, which runs as its owner. It accepts {@code inbox_parked} only if
   * it is a table without row security, because reading such a table runs no code.
   */
  private static final String SCHEMAS =
      """
      SELECT DISTINCT kind, nspname, pg_catalog.quote_ident(nspname) AS home,
             coalesce(substring(pg_catalog.pg_get_userbyid(owner) FROM '^outbox_owner(_[a-z0-9_]+)$'), '') AS suffix
      FROM (SELECT proname AS kind, pronamespace AS oid, proowner AS owner FROM pg_catalog.pg_proc
            WHERE proname = 'outbox_create' AND 'publication_name' = ANY (proargnames)
               OR proname = 'outbox_read_status' AND prosecdef AND pronargs = 0 AND 'possible_gap' = ANY (proargnames)
            UNION ALL
            SELECT relname, relnamespace, relowner FROM pg_catalog.pg_class
            WHERE relname = 'inbox_parked' AND relkind = 'r' AND NOT relrowsecurity AND relpersistence <> 't'
              AND ARRAY(SELECT attname FROM pg_catalog.pg_attribute WHERE attrelid = pg_class.oid) @> '{consumer, record_offset, reason, parked_at}') AS found
      JOIN pg_catalog.pg_namespace USING (oid)
      ORDER BY nspname
      """;

  private static final String OTHER_DATABASE =
      """
      SELECT database FROM pg_catalog.pg_replication_slots
      WHERE database <> pg_catalog.current_database() AND slot_name LIKE '%outbox%' ORDER BY 1
      """;

  private final Predicate<String> isWatched;
  private final Map<String, List<Registered>> outboxesByHome = new TreeMap<>();

  RegistryProbe(Predicate<String> isWatched) {
    this.isWatched = isWatched;
  }

  /** An outbox as its registry describes it. */
  record Registered(OutboxWatch watch, RelayStatus status) {}

  private record Schema(String kind, String name, String quoted, String roleSuffix) {}

  /** The outboxes of the last successful read of each installation. */
  List<Registered> outboxes() {
    return outboxesByHome.values().stream().flatMap(List::stream).toList();
  }

  Discovery read(Session session, boolean standby) {
    Reading<List<Schema>> reading = session.ask(open -> open.list(SCHEMAS, RegistryProbe::schema));
    if (reading instanceof Reading.Unknown<?> failure) {
      return new Discovery(
          false,
          Reading.unknown(failure.reason(), failure.detail()),
          Discovery.NONE.deadLetters(),
          null);
    }
    Map<String, List<Schema>> schemas =
        reading.value().orElseThrow().stream()
            .filter(schema -> isWatched.test(schema.name()))
            .collect(Collectors.groupingBy(Schema::kind));
    List<Schema> inboxes = schemas.getOrDefault("inbox_parked", List.of());
    List<Schema> installed = schemas.getOrDefault("outbox_create", List.of());
    return new Discovery(
        !installed.isEmpty(),
        status(session, schemas.getOrDefault("outbox_read_status", List.of()), installed, standby),
        inboxes.isEmpty() || standby
            ? Discovery.NONE.deadLetters()
            : session.ask(open -> deadLetters(open, inboxes)),
        schemas.isEmpty() ? elsewhere(session) : null);
  }

  private static Schema schema(Row row) throws SQLException {
    return new Schema(row.text("kind"), row.text("nspname"), row.text("home"), row.text("suffix"));
  }

  private static @Nullable String elsewhere(Session session) {
    return session
        .ask(open -> open.list(OTHER_DATABASE, row -> row.text("database")))
        .value()
        .flatMap(found -> found.stream().findFirst())
        .orElse(null);
  }

  private Reading<Integer> status(
      Session session, List<Schema> homes, List<Schema> installed, boolean standby) {
    if (homes.isEmpty() || standby) {
      outboxesByHome.clear();
      if (installed.isEmpty()) {
        return Discovery.NONE.outboxes();
      }
      return standby
          ? Reading.unknown(Reason.NOT_APPLICABLE, "this server is a standby")
          : tooOld(installed.get(0)); // The first versions have no outbox_read_status.
    }
    outboxesByHome.keySet().retainAll(homes.stream().map(Schema::name).toList());
    List<Reading<Integer>> counts = homes.stream().map(home -> status(session, home)).toList();
    return counts.stream()
        .filter(Reading::hasFailed)
        .findFirst()
        .orElse(Reading.known(outboxes().size()));
  }

  /** Reads the outboxes of one installation, and returns their number. */
  private Reading<Integer> status(Session session, Schema home) {
    String query = PostgresStatus.query(home.quoted()) + "ORDER BY nspname, relname";
    return session
        .<Reading<Integer>>ask(
            open -> {
              if (SchemaPart.OUTBOX.isTooOld(open.connection(), home.quoted())) {
                return tooOld(home);
              }
              List<Registered> found = open.list(query, row -> registered(home, row));
              outboxesByHome.put(home.name(), found);
              return Reading.known(found.size());
            },
            "outbox_monitor" + home.roleSuffix())
        .flatMap(count -> count);
  }

  private static Reading<Integer> tooOld(Schema home) {
    return Reading.unknown(Reason.SCHEMA_OUTDATED, SchemaPart.OUTBOX.tooOld(home.quoted()));
  }

  private static Registered registered(Schema home, Row row) throws SQLException {
    RelayStatus status = row.status(home.quoted(), home.roleSuffix());
    // Decide whether to watch the outbox as CDC or as polled. If the registry lists the kind of
    // relay as "cdc" or "polling", use that kind. An outbox of the kind "unknown" counts as CDC if
    // its table is in the publication. An outbox of the kind "switching" counts as CDC if its table
    // is in the publication and its slot exists. In the remaining cases, the outbox's rows are
    // assumed to wait in the table, as
    // with polling.
    boolean cdc =
        status.isCdc()
            || (!status.isPolling()
                && status.isPublished()
                && (row.flag("has_slot") || status.relay().equals("unknown")));
    return new Registered(
        new OutboxWatch(
            row.text("nspname"),
            row.text("relname"),
            cdc ? OutboxMode.CDC : OutboxMode.POLLING,
            cdc ? status.slots().get(0) : null,
            cdc && status.slots().size() == 1 ? row.text("publication_name") : null),
        status);
  }

  private static List<DeadLetters> deadLetters(Session session, List<Schema> inboxes)
      throws SQLException {
    List<DeadLetters> found = new ArrayList<>();
    for (Schema inbox : inboxes) {
      PostgresInboxAdmin.backlogs(session.connection(), inbox.quoted() + ".inbox_parked")
          .forEach(each -> found.add(DeadLetters.of(inbox.name(), each)));
    }
    return List.copyOf(found);
  }
}
