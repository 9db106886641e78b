package org.outboxconnect.connect.internal.cdc.postgres;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.Outbox;
import org.outboxconnect.connect.internal.cdc.change.RoutedColumns;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.store.Findings;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.connector.Plugin;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.internal.standby.SynchronousStandbys;

/**
 * Checks whether the server, the connector's role, the slot and the publication are ready for the
 * CDC relay, and holds the result. The check changes nothing in the database.
 */
public final class DatabaseCheck {

  private static final String REPLICATES =
      "SELECT rolreplication OR rolsuper FROM pg_roles WHERE rolname = current_user";

  /**
   * Builds the statements that add {@code created_at} to a publication's column lists. In
   * PostgreSQL 14, {@code pg_publication_tables} lacks the columns {@code attnames} and {@code
   * rowfilter}. These names then resolve to the null columns of the subquery {@code postgres_14},
   * so the query stays valid.
   */
  private static final String ADD_CREATED_AT =
      """
      SELECT command FROM (SELECT NULL::name[] AS attnames, NULL::text AS rowfilter) AS postgres_14, LATERAL (
        SELECT format('BEGIN; ALTER PUBLICATION %1$I DROP TABLE %2$I.%3$I; ALTER PUBLICATION %1$I ADD TABLE %2$I.%3$I (%4$s, created_at)%5$s; COMMIT',
          pubname, schemaname, tablename, (SELECT string_agg(quote_ident(name), ', ') FROM unnest(attnames) AS name), ' WHERE (' || rowfilter || ')')
        FROM pg_publication_tables
        WHERE pubname = ? AND schemaname || '.' || tablename = ANY (?::text[]) AND 'created_at' <> ALL (attnames)) AS lacking (command)
      """;

  /**
   * Lists the registered outboxes that concern the slot, each with a table that the role may not
   * read.
   */
  private static final String OUTBOXES =
      """
      SELECT outbox, schema_name, table_name, row_filter, is_served, needs_conversion,
        (SELECT min(own::regclass::text) FROM unnest(ARRAY[outbox, (? || '.outbox_held')::regclass, (? || '.outbox_unsettled')::regclass]) AS own
         WHERE NOT has_any_column_privilege(own, 'SELECT') OR row_security_active(own))
      FROM %s.outbox_cdc_outboxes(?::text, ?::text)
      """;

  /** Lists the tables with an event's columns that a publication names, unless they are adopted. */
  private static final String NAMED_OUTBOXES =
      """
      SELECT nspname || '.' || relname FROM pg_publication AS publication JOIN pg_publication_rel ON prpubid = publication.oid
      JOIN pg_class AS class ON class.oid = prrelid JOIN pg_namespace AS namespace ON namespace.oid = relnamespace
      WHERE pubname = ?::name AND NOT puballtables AND NOT EXISTS (SELECT FROM pg_trigger WHERE tgrelid = prrelid AND tgname = 'outbox_forward')
        AND 6 = (SELECT count(*) FROM pg_attribute
                 WHERE attrelid = prrelid AND attname IN ('id', 'aggregate_type', 'aggregate_id', 'event_type', 'payload', 'headers'))
      """;

  /** Lists a table's columns with their types. A query returns a domain as its base type. */
  private static final String COLUMN_TYPES =
      """
      SELECT attname, coalesce(nullif(typbasetype, 0), atttypid)::int FROM pg_attribute
      JOIN pg_type AS type ON type.oid = atttypid JOIN pg_class AS class ON class.oid = attrelid
      JOIN pg_namespace AS namespace ON namespace.oid = relnamespace WHERE nspname || '.' || relname = ?
        AND attnum > 0 AND NOT attisdropped ORDER BY attnum
      """;

  private static final String IS_TWO_PHASE =
      """
      SELECT EXISTS (SELECT FROM pg_replication_slots
        WHERE slot_name = ?::name AND database = current_database() AND two_phase AND wal_status <> 'lost')
      """;

  /** The migration that gives every event a row. */
  private static final int OLDEST_SCHEMA = 46;

  private static final String RECOVERY = "follow docs/operations/slot-recovery.md";

  /** What prevents all delivery. */
  public final List<Problem> problems = new ArrayList<>();

  /** The outboxes that the connector relays, as schema.table. */
  public final Set<String> outboxes = new LinkedHashSet<>();

  private @Nullable Problem streamFault;

  private final List<Outbox> served = new ArrayList<>();

  /** The published outboxes that are not registered with the slot, as schema.table. */
  private final List<String> unserved = new ArrayList<>();

  private boolean mayAdvanceSlot;
  private boolean needsConversion;

  /**
   * The installations (schemas in which the outbox migrations ran) that have a table in the
   * publication.
   */
  final Set<String> activeInstallations = new LinkedHashSet<>();

  private final Set<String> heartbeatInstallations = new LinkedHashSet<>();
  private final List<String> warnings = new ArrayList<>();
  private final List<String> gaps = new ArrayList<>();

  private DatabaseCheck() {}

  /**
   * Checks the database, but not the right to replicate, without which the tables still deliver.
   *
   * @throws SQLException if a query fails, or if the server is a standby. A standby is reported as
   *     a failure that can be retried, because it may be promoted at any moment.
   */
  public static DatabaseCheck of(CdcConnection database, CdcConfig config) throws SQLException {
    requirePrimary(database);
    DatabaseCheck findings = new DatabaseCheck();
    database.findInstallations();
    for (String installation : database.installations()) {
      database
          .query(
              "SELECT kind, detail FROM %s.outbox_cdc_check(?::text, ?::text)"
                  .formatted(installation),
              row -> Map.entry(row.getString(1), row.getString(2)),
              config.slot(),
              config.publication())
          .forEach(finding -> findings.add(installation, finding.getKey(), finding.getValue()));
    }
    if (findings.problems.isEmpty()) {
      findings.requireTables(database, config);
    }
    // A fault of the stream can hide which installations use the slot.
    boolean isStreamBroken = findings.problems.stream().anyMatch(Problem::concernsStream);
    for (String installation :
        isStreamBroken ? database.installations() : findings.activeInstallations) {
      findings.requireCurrent(database, installation);
    }
    if (findings.problems.stream().allMatch(Problem::concernsStream)) {
      for (String installation :
          isStreamBroken ? database.installations() : List.copyOf(findings.activeInstallations)) {
        findings.findOutboxes(database, installation, config);
      }
      findings.judgeStream(database, config);
    }
    if (database.one(IS_TWO_PHASE, row -> row.getBoolean(1), config.slot())) {
      String remedy =
          "run SELECT pg_drop_replication_slot('%s'); the connector then delivers from the table, and creates a new slot";
      findings.problems.add(twoPhase(config, remedy.formatted(config.slot())));
    }
    return findings;
  }

  /** Finds the routed columns of an outbox whose values only Debezium can convert. */
  public static List<Problem> routingProblems(
      CdcConnection database, CdcConfig config, String outbox) throws SQLException {
    return RoutedColumns.problems(config, outbox, columnTypes(database, outbox));
  }

  /** Returns the types of a table's columns, in their order. */
  static Map<String, ColumnType> columnTypes(CdcConnection database, String outbox)
      throws SQLException {
    Map<String, ColumnType> types = new LinkedHashMap<>();
    database
        .query(COLUMN_TYPES, row -> Map.entry(row.getString(1), row.getInt(2)), outbox)
        .forEach(column -> types.put(column.getKey(), ColumnType.withOid(column.getValue())));
    return types;
  }

  /** Describes a slot that streams a prepared transaction, whatever its reader asks for. */
  static Problem twoPhase(CdcConfig config, String remedy) {
    return new Problem(
        CdcConfig.SLOT,
        "slot [%s] has the option two_phase, so it carries events that can still be rolled back"
            .formatted(config.slot()),
        remedy);
  }

  private record Listed(
      Outbox outbox, boolean isServed, boolean needsConversion, @Nullable String unreadable) {}

  private void findOutboxes(CdcConnection database, String installation, CdcConfig config)
      throws SQLException {
    for (Listed listed :
        database.query(
            OUTBOXES.formatted(installation),
            row ->
                new Listed(
                    new Outbox(
                        row.getLong(1),
                        installation,
                        row.getString(2),
                        row.getString(3),
                        row.getString(4)),
                    row.getBoolean(5),
                    row.getBoolean(6),
                    row.getString(7)),
            installation,
            installation,
            config.slot(),
            config.publication())) {
      String name = listed.outbox.plainName();
      if (!listed.isServed) {
        unserved.add(name);
        continue;
      }
      served.add(listed.outbox);
      needsConversion |= listed.needsConversion;
      add(installation, "outbox", name);
      add(installation, "heartbeat", "");
      if (listed.unreadable != null) {
        problems.add(
            0,
            new Problem(
                CdcConfig.USER,
                "the role may not read every row of [%s]".formatted(listed.unreadable),
                "run outboxctl install, or schema/admin/1_roles.sql. If the table has row-level security, give the role BYPASSRLS"));
      }
    }
  }

  /**
   * Turns what only concerns the stream into a {@link #streamFault}, because the tables deliver.
   */
  private void judgeStream(CdcConnection database, CdcConfig config) throws SQLException {
    if (served.isEmpty() || !problems.stream().allMatch(Problem::concernsStream)) {
      return;
    }
    database.query(NAMED_OUTBOXES, row -> row.getString(1), config.publication()).stream()
        .filter(table -> !outboxes.contains(table))
        .forEach(unserved::add);
    if (!unserved.isEmpty()) {
      problems.add(
          new Problem(
              CdcConfig.PUBLICATION,
              "publication [%s] also has the outbox [%s], which is not registered with slot [%s], so its events are not sent"
                  .formatted(config.publication(), unserved.get(0), config.slot()),
              "register it with this slot and run schema/admin/1_roles.sql for it, or give it a publication and a connector of its own"));
    }
    mayAdvanceSlot =
        unserved.isEmpty()
            && problems.stream().noneMatch(problem -> problem.key().equals(CdcConfig.SLOT));
    Optional<Problem> standby = standbyProblem(synchronousStandbys(database));
    streamFault = problems.stream().findFirst().or(() -> standby).orElse(null);
    problems.clear();
  }

  static SynchronousStandbys synchronousStandbys(CdcConnection database) throws SQLException {
    return database.one(
        "SHOW synchronous_standby_names", row -> new SynchronousStandbys(row.getString(1)));
  }

  /** Describes a setting under which the stream would confirm commits that no replica has. */
  static Optional<Problem> standbyProblem(SynchronousStandbys standbys) {
    return standbys.matchesConnector()
        ? Optional.of(
            new Problem(CdcConfig.SLOT, standbys.problem(List.of()), SynchronousStandbys.FIX))
        : Optional.empty();
  }

  /**
   * Returns why the slot cannot be streamed, if the connector reads the outboxes from their tables
   * instead.
   */
  public Optional<Problem> streamFault() {
    return Optional.ofNullable(streamFault);
  }

  static void requirePrimary(CdcConnection database) throws SQLException {
    if (database.one("SELECT pg_is_in_recovery()", row -> row.getBoolean(1))) {
      throw new SQLException("The server is a standby, but the relay needs the primary", "25006");
    }
  }

  /**
   * Throws unless the role may open a replication connection. Managed services grant that through
   * another role, so a role without the attribute REPLICATION has to try it.
   */
  public static void requireReplication(CdcConnection database, CdcConfig config)
      throws SQLException {
    if (!database.one(REPLICATES, row -> row.getBoolean(1))) {
      CdcConnection.tryReplication(config);
    }
  }

  private void requireCurrent(CdcConnection database, String installation) throws SQLException {
    if (database.inTurn(
        () -> Installations.isOlderThan(database.jdbc(), installation, "outbox", OLDEST_SCHEMA))) {
      problems.add(
          0,
          new Problem(
              CdcConfig.DATABASE,
              "the outbox in schema %s is older than V%d, so its events wait"
                  .formatted(installation, OLDEST_SCHEMA),
              "run outboxctl install"));
    } else if (!database.mayCall(installation, "outbox_cdc_outboxes")) {
      problems.add(
          0,
          new Problem(
              CdcConfig.USER,
              "the role may not call all of the relay's functions in schema " + installation,
              "run outboxctl install, or schema/admin/1_roles.sql"));
    }
  }

  private void add(String installation, String kind, String detail) {
    switch (kind) {
      case "outbox" -> {
        outboxes.add(detail);
        activeInstallations.add(installation);
      }
      case "heartbeat" -> {
        heartbeatInstallations.add(installation);
        activeInstallations.add(installation);
      }
      case "warning" -> warnings.add(detail);
      case "gap" -> gaps.add(detail);
      default ->
          problems.add(
              new Problem(
                  kind,
                  detail,
                  "compare the key with the view outbox_status; if it is right, " + RECOVERY));
    }
  }

  private void requireTables(CdcConnection database, CdcConfig config) {
    if (database.installations().isEmpty()) {
      problems.add(
          new Problem(
              CdcConfig.USER,
              "the role finds no outbox registry in database [%s]".formatted(config.database()),
              "check database.dbname; run all outbox migrations, then the files in schema/admin, and grant the login role "
                  + Installations.role("relay")));
    } else if (outboxes.isEmpty() || heartbeatInstallations.isEmpty()) {
      problems.add(
          new Problem(
              CdcConfig.PUBLICATION,
              "publication [%s] does not publish the inserts of %s"
                  .formatted(
                      config.publication(), outboxes.isEmpty() ? "any outbox" : "outbox_heartbeat"),
              "run schema/admin/2_publication.sql; after a TRUNCATE of all tables, run outboxctl recover instead"));
    }
  }

  /**
   * Finds the settings that conflict with the database's current state. For example, someone may
   * deploy an outdated configuration file that turns parking off while some of the slot's events
   * are held. Those events would stay unsent, because only a connector with parking sends held
   * events. This check runs only when Kafka Connect validates a configuration. A task does not run
   * it, so that the task can always restart.
   */
  public List<Problem> harmfulChanges(CdcConnection database, CdcConfig config)
      throws SQLException {
    ConnectorModel connector = new ConnectorModel(config.given());
    String topicsKey = connector.ruleKey(ExplicitTopics.KEY);
    List<Problem> harmful = new ArrayList<>(unpublishedColumns(database, connector));
    if (served.isEmpty() && !unserved.isEmpty() && config.requiresExactlyOnce()) {
      harmful.add(
          new Problem(
              "exactly.once.support",
              "no outbox is registered with slot [%s], and a second slot can repeat events after a restart"
                  .formatted(config.slot()),
              "remove this key, or use the outbox's own slot"));
    }
    for (String installation : activeInstallations) {
      if (!connector.parks()
          && !PostgresHeldStore.aggregates(database, installation, config.slot(), Long.MIN_VALUE, 1)
              .isEmpty()) {
        harmful.add(
            new Problem(
                connector.ruleKey("on.violation"),
                "events of this slot are held, and only park releases them",
                "keep park until they are delivered; outboxctl status says what they wait for"));
      }
      List<String> topics =
          database.query(
              "SELECT DISTINCT unnest(%1$s.outbox_explicit_topics(outbox_table)) FROM %1$s.outbox_registry JOIN pg_class ON pg_class.oid = outbox_table JOIN pg_namespace ON pg_namespace.oid = relnamespace WHERE nspname || '.' || relname = ANY (?::text[]) ORDER BY 1"
                  .formatted(installation),
              row -> row.getString(1),
              (Object) outboxes.toArray(String[]::new));
      if (!topics.isEmpty() && !config.given().containsKey(topicsKey)) {
        Hinted omitted = ExplicitTopics.omitted(topics);
        harmful.add(new Problem(topicsKey, omitted.problem(), omitted.hint()));
      }
    }
    return harmful;
  }

  private List<Problem> unpublishedColumns(CdcConnection database, ConnectorModel connector)
      throws SQLException {
    for (Plugin smt : connector.transforms()) {
      if (smt.type().matches("Outbox(Guard|Headers)")
          && Boolean.parseBoolean(smt.setting("created.at.header", ""))) {
        return database.query(
            ADD_CREATED_AT,
            row ->
                new Problem(
                    smt.key("created.at.header"),
                    "the publication lacks the column created_at, so every event would fail the task",
                    "set this key when the slot has no event from before this statement: "
                        + row.getString(1)),
            connector.publication(),
            outboxes.toArray(String[]::new));
      }
    }
    return List.of();
  }

  Findings orThrow() {
    if (!problems.isEmpty()) {
      throw new Problem.Blocked(problems.get(0));
    }
    return new Findings(
        served,
        activeInstallations,
        List.copyOf(heartbeatInstallations),
        warnings,
        gaps,
        streamFault,
        mayAdvanceSlot,
        needsConversion);
  }
}
