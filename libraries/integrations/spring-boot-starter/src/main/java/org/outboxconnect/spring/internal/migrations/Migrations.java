package org.outboxconnect.spring.internal.migrations;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.schema.SchemaMigrator;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.schema.internal.InheritedPrivileges;
import org.outboxconnect.schema.internal.MigrationRefusal;
import org.outboxconnect.schema.internal.SchemaPart;
import org.outboxconnect.schema.internal.WidePublications;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.sql.SqlMigrator;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;

/**
 * Finds the outbox and the inbox in the database, and applies their missing migrations. This
 * happens once, when Spring creates this bean.
 */
public final class Migrations implements InitializingBean {

  private static final Log LOG = LogFactory.getLog(Migrations.class);
  private static final Pattern DEFAULT_TABLE =
      Pattern.compile("(?:\"?([^\"]+?)\"?\\.)?\"?outbox\"?");

  private final DataSource dataSource;
  private final OutboxProperties properties;

  private final boolean runsRelay;
  private final List<String> logins;
  private boolean isRequested = true;
  private List<String> topics = List.of();
  private volatile boolean isOtherDatabase;
  private volatile boolean hasChangedOutbox;

  /**
   * Whether the application sets {@code outbox.migrations.schema} but not {@code
   * outbox.inbox.schema}. The starter then chooses the inbox's schema itself, and looks only at the
   * application's primary database to do so. If the application has further databases, {@link
   * #requireSamePlace} therefore checks that the choice suits each of them too.
   */
  private volatile boolean isInboxPlaced;

  public Migrations(
      DataSource dataSource,
      OutboxProperties properties,
      boolean runsRelay,
      ApplicationContext context) {
    this.runsRelay = runsRelay;
    this.logins =
        Stream.of(
                PrivateDatabase.r2dbcLogin(context),
                Optional.ofNullable(
                    Binder.get(context.getEnvironment())
                        .bind("outbox.relay.username", String.class)
                        .orElse(null)))
            .flatMap(Optional::stream)
            .toList();
    this.dataSource = dataSource;
    this.properties = properties;
  }

  /**
   * Sets the topics that {@code outbox.kafka.topics} lists. Some error messages suggest an {@code
   * outboxctl install} command, which needs these topics so that the installed connector accepts
   * events for them. This class has no other use for the topics.
   */
  public Migrations withTopics(List<String> explicitTopics) {
    topics = List.copyOf(explicitTopics);
    return this;
  }

  /**
   * Marks the migrations as not requested by the application, which is the case for an R2DBC
   * application that does not set {@code outbox.migrations.schema}. This class then performs only a
   * database's first installation of the outbox and the inbox, and never upgrades an existing
   * installation. A failure is logged, and does not prevent the application from starting.
   */
  public Migrations unrequested() {
    isRequested = false;
    return this;
  }

  @Override
  public void afterPropertiesSet() {
    try {
      apply();
    } catch (RuntimeException failure) {
      if (isRequested) {
        throw failure;
      }
      LOG.warn(failure.getMessage());
    }
  }

  private void apply() {
    Installation installation = new Installation(dataSource, properties, isRequested);
    isOtherDatabase = installation.isOtherDatabase();
    if (isOtherDatabase) {
      migrateOtherDatabase();
      return;
    }
    isInboxPlaced =
        properties.getMigrations().getSchema() != null && properties.getInbox().getSchema() == null;
    if (isRequested) {
      installation.locate();
      if (!runsRelay) {
        installation.requireNoMissingGrant();
      }
      Optional<FirstService> ofNewOutbox = installation.firstService().filter(own -> !own.check());
      if (properties.getMigrations().isEnabled()) {
        migrateOutbox(ofNewOutbox.map(FirstService::record).orElse(version -> ""));
        // Two services must not share an outbox. The check above found no outbox, but another
        // service may have created one before this service's migration ran. So check again which
        // service has created the outbox.
        ofNewOutbox.ifPresent(FirstService::check);
        migrateInbox(dataSource);
      }
    } else if (installation.isReadable()) {
      if (properties.getMigrations().isEnabled()) {
        installIfFirst(installation);
      }
      installation.locateUnlessSeveral();
    }
    installation.checkTable();
  }

  /**
   * Runs the migrations only for a first installation. An existing installation is left alone, for
   * two reasons. The application's own migration tool may manage that installation. Also, the
   * application's R2DBC connections may find the installation through a search path that the JDBC
   * connections of this class do not have.
   */
  private void installIfFirst(Installation installation) {
    if (installation.isFirstUnfinished()) {
      migrateOutbox(version -> "");
      migrateInbox(dataSource);
    } else {
      LOG.info(
          "This reactive service applies no migrations, because the database has outboxes in %s and inboxes in %s. [Hint: upgrade with outboxctl install or your migration tool; to let the starter do it, set outbox.migrations.schema to the schema that this service already uses]"
              .formatted(
                  installation.homes(SchemaScripts.OUTBOX),
                  installation.homes(SchemaScripts.INBOX)));
    }
  }

  /**
   * Whether the database is an SQL database other than PostgreSQL. The result is false if the
   * database could not be reached when the application started.
   */
  public boolean isOtherDatabase() {
    return isOtherDatabase;
  }

  /**
   * Whether any migration was applied to an outbox in PostgreSQL during this start of the
   * application.
   */
  public boolean hasChangedOutbox() {
    return hasChangedOutbox;
  }

  /** Whether a relay may already read the outbox. */
  public boolean mayBeRelayed() {
    return new Installation(dataSource, properties, isRequested).mayBeRelayed();
  }

  private void migrateOtherDatabase() {
    if (properties.isLockAggregates()) {
      throw new IllegalStateException(
          "outbox.lock-aggregates needs PostgreSQL. [Hint: remove it, in tests with a profile]");
    }
    if (properties.getMigrations().isEnabled() && properties.getMigrations().isOutbox()) {
      try {
        SqlMigrator.migrateOutbox(dataSource, properties.getTable());
      } catch (SQLException e) {
        throw new IllegalStateException(
            "Cannot migrate the outbox. %s Set outbox.table to choose another name, or outbox.migrations.outbox=false to skip this."
                .formatted(e.getMessage()),
            e);
      }
    }
    migrateInbox(dataSource);
  }

  private void migrateOutbox(IntFunction<String> followUp) {
    // Migrate only a table named outbox. A table with another name was created by hand, with the
    // SQL function outbox_create.
    Matcher table = DEFAULT_TABLE.matcher(properties.getTable());
    hasChangedOutbox =
        properties.getMigrations().isOutbox()
            && table.matches()
            && migrate(dataSource, SchemaScripts.OUTBOX, table.group(1), followUp);
  }

  /** Applies the inbox migrations to a database, unless they are disabled. */
  public void migrateInbox(DataSource database) {
    requireSamePlace(database);
    if (properties.getMigrations().isEnabled() && properties.getMigrations().isInbox()) {
      try {
        migrate(database, SchemaScripts.INBOX, properties.getInbox().getSchema(), version -> "");
      } catch (IllegalStateException e) {
        // A service that only sends needs no inbox, and each listener checks its inbox at start.
        if (!(e.getCause() instanceof SQLException refusal
            && "42501".equals(refusal.getSQLState()))) {
          throw e;
        }
        LOG.warn(
            "The role may not create the inbox, which only listeners need. [Hint: with an administrator's URL of this database, run `%s`; or set outbox.migrations.inbox=false]"
                .formatted(
                    installCommand(
                        database, SchemaScripts.INBOX, properties.getInbox().getSchema())));
      }
    }
  }

  /**
   * Throws if a further database of the application already has an inbox, but not in the schema
   * that was chosen for the primary database. The starter uses one inbox schema for all databases
   * of an application. Without this check, it would therefore create a second, empty inbox in the
   * further database. The application would then not recognize duplicates of the events that the
   * existing inbox has recorded.
   */
  // The comparison with == is intended. It skips the primary data source, which needs no check
  // because the inbox schema was chosen for that database.
  @SuppressWarnings("ReferenceEquality")
  private void requireSamePlace(DataSource database) {
    String schema = properties.getInbox().getSchema();
    if (!isInboxPlaced || schema == null || database == dataSource || !isPostgres(database)) {
      return;
    }
    Optional<String> existing =
        Placement.read(new JdbcTemplate(database), SchemaScripts.INBOX).found();
    if (existing.isPresent() && !existing.get().equals(schema)) {
      throw new IllegalStateException(
          "A further database has its inbox in schema %s, and one in schema %s would apply its events again. [Hint: set outbox.inbox.schema to the schema that is in use]"
              .formatted(existing.get(), schema));
    }
  }

  private static boolean isPostgres(DataSource database) {
    return Boolean.FALSE.equals(
        new JdbcTemplate(database).execute((ConnectionCallback<Boolean>) SqlMigrator::supports));
  }

  /**
   * Logs a warning if an existing PostgreSQL publication would include the tables that the
   * migrations create, and so would replicate them to its subscribers. If the publications cannot
   * be read, this method logs no warning, and leaves it to the subsequent migration to report the
   * problem with the database.
   */
  private static void warnOfSubscribers(
      DataSource database, SchemaScripts scripts, @Nullable String schema) {
    try (Connection connection = database.getConnection()) {
      if (SqlMigrator.supports(connection)) {
        return;
      }
      Map<String, Integer> versions = SchemaMigrator.versions(connection, scripts);
      List<String> searched = searched(connection, schema);
      String home =
          Stream.concat(searched.stream().filter(versions::containsKey), searched.stream())
              .findFirst()
              .orElse("public");
      WidePublications.warning(
              connection, SchemaPart.of(scripts), home, versions.getOrDefault(home, 0))
          .ifPresent(LOG::warn);
    } catch (SQLException unreadable) {
      LOG.debug("Cannot read the publications", unreadable);
    }
  }

  private static List<String> searched(Connection connection, @Nullable String schema)
      throws SQLException {
    return schema == null
        ? Queries.query(
            connection, "SELECT unnest(current_schemas(false))", row -> row.getString(1))
        : List.of(schema);
  }

  /**
   * Whether the installed version has everything that the starter uses. If so, and the upgrade of
   * the schema fails, the caller logs a warning and lets the application start. An upgrade of the
   * starter therefore needs no database administrator while the schema is supported.
   */
  private static boolean worksWithoutUpgrade(
      DataSource database, SchemaScripts scripts, @Nullable String schema) {
    try (Connection connection = database.getConnection()) {
      Map<String, Integer> versions = SchemaMigrator.versions(connection, scripts);
      List<String> searched = searched(connection, schema);
      int installed =
          searched.stream().filter(versions::containsKey).findFirst().map(versions::get).orElse(0);
      return installed >= SchemaPart.of(scripts).oldestSupported();
    } catch (SQLException unreadable) {
      return false;
    }
  }

  /**
   * Returns the {@code outboxctl} command for an administrator to run. The command installs the
   * objects that the application's role may not create, and grants that role all privileges that
   * the starter uses.
   */
  private String installCommand(
      DataSource database, SchemaScripts scripts, @Nullable String schema) {
    String role =
        TerminalText.shellWord(
            String.valueOf(
                new JdbcTemplate(database)
                    .queryForObject("SELECT current_user::text", String.class)));
    String command = installIn(database, schema);
    if (scripts == SchemaScripts.INBOX) {
      return command + " --inbox-only --consumer %1$s --housekeeper %1$s".formatted(role);
    }
    return command
        + " --writer %1$s --housekeeper %1$s".formatted(role)
        + (runsRelay
            ? " --relay polling --db-user " + role
            : " --connect CONNECT_URL" + topicsOption())
        + (properties.getMigrations().isInbox() ? " --inbox --consumer " + role : "");
  }

  /** Returns the command that makes a connector accept the topics of {@link #withTopics}. */
  public String commandForTopics() {
    Matcher table = DEFAULT_TABLE.matcher(properties.getTable());
    String install =
        table.matches()
            ? installIn(dataSource, table.group(1))
            : "outboxctl install --url ADMIN_URL --outbox "
                + TerminalText.shellWord(properties.getTable());
    return install + " --connect CONNECT_URL" + topicsOption();
  }

  private static String installIn(DataSource database, @Nullable String schema) {
    String home =
        new JdbcTemplate(database)
            .queryForObject("SELECT coalesce(?, current_schema(), 'public')", String.class, schema);
    return "outboxctl install --url ADMIN_URL --schema "
        + TerminalText.shellWord(String.valueOf(home));
  }

  private String topicsOption() {
    return topics.isEmpty()
        ? ""
        : " --explicit-topics " + TerminalText.shellWord(String.join(",", topics));
  }

  private static boolean isNameTaken(SQLException failure) {
    return Stream.of("42P07", "42710", "42723")
        .anyMatch(state -> state.equals(failure.getSQLState()));
  }

  /**
   * Applies the missing migrations of the outbox or the inbox, and returns whether there were any.
   */
  private boolean migrate(
      DataSource database,
      SchemaScripts scripts,
      @Nullable String schema,
      IntFunction<String> followUp) {
    String name = scripts.name().toLowerCase(Locale.ROOT);
    warnOfSubscribers(database, scripts, schema);
    try {
      SchemaMigrator.Result result = run(database, scripts, schema, followUp);
      if (result.from() != result.to()) {
        LOG.info(
            "Migrated the %s from version %d to %d, %s"
                .formatted(
                    name,
                    result.from(),
                    result.to(),
                    schema == null ? "on the search path" : "in schema " + schema));
      }
      return result.from() != result.to();
    } catch (SQLException e) {
      if ("42501".equals(e.getSQLState()) && worksWithoutUpgrade(database, scripts, schema)) {
        LOG.warn(
            "The role may not upgrade the %s, which works without that. [Hint: run outboxctl install%s]"
                .formatted(name, scripts == SchemaScripts.INBOX ? " --inbox-only" : ""));
        return false;
      } else if (worksWithoutUpgrade(database, scripts, schema)) {
        LOG.warn(
            "Cannot upgrade the %s, which works without that. %s".formatted(name, e.getMessage()));
        return false;
      } else if ("42501".equals(e.getSQLState()) && !isOtherDatabase) {
        throw new IllegalStateException(
            "Cannot migrate the %s. %s [Hint: with an administrator's URL of this database, run `%s`; or, for a new installation, create that schema and grant the role CREATE and USAGE on it; or set outbox.migrations.%s=false]"
                .formatted(name, e.getMessage(), installCommand(database, scripts, schema), name),
            e);
      } else if ("55P03".equals(e.getSQLState()) || MigrationRefusal.of(e).isPresent()) {
        // Add no hint, because a lock timeout (55P03) and a refusal already have one.
        throw new IllegalStateException(
            "Cannot migrate the %s. %s".formatted(name, e.getMessage()), e);
      }
      String hint =
          isNameTaken(e)
              ? "for a new installation, choose another schema, as with outbox.migrations.schema=outbox_connect"
              : "the role must be able to create tables and functions, and the database must be PostgreSQL 14 or later, or one in docs/guides/other-sql-databases.md";
      throw new IllegalStateException(
          "Cannot migrate the %s. %s [Hint: %s; or set outbox.migrations.%s=false]"
              .formatted(name, e.getMessage(), hint, name),
          e);
    }
  }

  private SchemaMigrator.Result run(
      DataSource database,
      SchemaScripts scripts,
      @Nullable String schema,
      IntFunction<String> followUp)
      throws SQLException {
    boolean isPostgres;
    try (Connection connection = database.getConnection()) {
      isPostgres = !SqlMigrator.supports(connection);
    }
    if (!isPostgres) {
      return SchemaMigrator.migrate(database, scripts, schema);
    }
    IntFunction<String> revocation =
        inheritedPrivileges(database, scripts, schema).afterMigration();
    return SchemaMigrator.migrate(
        database,
        scripts,
        schema,
        version -> followUp.apply(version) + revocation.apply(version),
        LOG::warn);
  }

  private InheritedPrivileges inheritedPrivileges(
      DataSource database, SchemaScripts scripts, @Nullable String schema) throws SQLException {
    Placement placement = Placement.read(new JdbcTemplate(database), scripts);
    Optional<String> installed =
        schema == null
            ? placement.onPath()
            : Optional.of(schema).filter(placement.homes()::contains);
    try (Connection connection = database.getConnection()) {
      return InheritedPrivileges.read(connection, placement.part(), installed.orElse(null), logins);
    }
  }
}
