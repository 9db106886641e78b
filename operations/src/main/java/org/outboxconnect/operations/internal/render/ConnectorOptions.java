package org.outboxconnect.operations.internal.render;

import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The options that describe a connector, for {@code config render} and {@code install}. */
public final class ConnectorOptions {

  /** The name of the connector setting that holds the database password. */
  public static final String PASSWORD = "database.password";

  /**
   * The name of the connector setting that holds the URL of a database other than PostgreSQL. For
   * such a database, this setting replaces the settings for the host, the port and the database
   * name.
   */
  static final String URL = "database.url";

  /** The name of the connector setting that limits the number of tasks. */
  public static final String TASKS = "tasks.max";

  /** Matches the URLs of stores without SQL, for which a login is optional. */
  private static final Pattern LOGIN_IS_OPTIONAL =
      Pattern.compile("(?!mysql:|mariadb:)[\\w+]+://.*");

  /** The placeholder for the aggregate type in a topic pattern. */
  public static final String AGGREGATE_TYPE = "${aggregate_type}";

  /**
   * Maps each connector setting that {@code --set} may not change to the option that the user must
   * give instead. These settings have their own options, because the command has to keep other
   * settings, or objects in the database, consistent with them.
   */
  private static final Map<String, String> OPTION_OF_KEY =
      Map.of(
          "name", "--name",
          "connector.class", "--relay",
          "slot.name", "--slot",
          "publication.name", "--publication",
          "table", "--outbox",
          "database.hostname", "--db-host",
          "database.port", "--db-port",
          "database.dbname", "--db-name",
          "database.user", "--db-user");

  /** The kind of relay; null if {@code --relay} is not given. */
  @Option(
      names = "--relay",
      paramLabel = "KIND",
      order = 1,
      description = "cdc or polling. Default: that of an existing outbox, or cdc.")
  public @Nullable Relay relay;

  /** Whether the connector is that of the one-table setup. */
  @Option(
      names = "--one-table",
      order = 1,
      description =
          "Choose the one-table setup, which adds only a table, a publication and a slot. If that slot is lost, so are the events that wait in it.")
  public boolean isOneTable;

  @Option(
      names = "--name",
      paramLabel = "NAME",
      order = 2,
      description =
          "Names the connector, and a new slot, publication and login role. Default: outbox, or outbox-polling.")
  private @Nullable String name;

  /** The outbox table, if given. */
  @Option(
      names = {"--outbox", "--table"},
      paramLabel = "TABLE",
      order = 3,
      description = "The outbox table, as SQL writes it. Default: outbox.")
  public @Nullable String table;

  /** The slot, if given. */
  @Option(names = "--slot", paramLabel = "NAME", order = 4, description = "The replication slot.")
  public @Nullable String slot;

  /** The publication, if given. */
  @Option(names = "--publication", paramLabel = "NAME", order = 5, description = "The publication.")
  public @Nullable String publication;

  /** The number of shards, if given. */
  @Option(
      names = "--shards",
      paramLabel = "N",
      order = 6,
      description = "The number of CDC shards, each with its own slot and connector. Default: 1.")
  public @Nullable Integer shards;

  @Option(
      names = "--topic-pattern",
      paramLabel = "PATTERN",
      order = 7,
      description = "The topic names. Default: $${aggregate_type}.events.")
  private @Nullable String topicPattern;

  /**
   * The option that lists the explicit topics. These are topics that a writer may name for an
   * event, instead of the topic that the aggregate type selects.
   */
  @Mixin public ExplicitTopicsOption explicitTopics = new ExplicitTopicsOption();

  /** The presets to apply to the connector's base configuration. */
  @Option(
      names = "--preset",
      paramLabel = "PRESET",
      split = ",",
      completionCandidates = Presets.Candidates.class,
      order = 8,
      description = "${COMPLETION-CANDIDATES}.")
  public List<String> presets = new ArrayList<>();

  /** Where PostgreSQL runs. */
  @Option(
      names = "--platform",
      paramLabel = "PLATFORM",
      order = 9,
      description = "plain (default), rds, aurora, cloudsql, azure, supabase or neon.")
  public Platform platform = Platform.PLAIN;

  @Option(
      names = "--db-host",
      paramLabel = "HOST",
      order = 10,
      description = "The database host, as the workers reach it.")
  private @Nullable String host;

  @Option(
      names = "--db-port",
      paramLabel = "PORT",
      order = 11,
      description = "The database port, as the workers reach it.")
  private @Nullable Integer port;

  @Option(names = "--db-name", paramLabel = "NAME", order = 12, description = "The database.")
  private @Nullable String database;

  @Option(
      names = "--db-user",
      paramLabel = "ROLE",
      order = 13,
      description = "The connector's login role.")
  private @Nullable String user;

  @Option(
      names = "--db-password-ref",
      paramLabel = "REFERENCE",
      order = 14,
      description = "A config provider reference to its password, such as $${file:/path:key}.")
  private @Nullable String passwordReference;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      order = 15,
      description = "Any other connector setting. An empty value removes the key.")
  private Map<String, String> settings = new LinkedHashMap<>();

  /** Creates the options. */
  public ConnectorOptions() {}

  /** Rejects invalid values and combinations. */
  public void check(Relay kind) {
    Presets.of(kind, presets);
    if (name != null && !name.matches("[A-Za-z0-9][\\w.-]{0,49}")) {
      throw CommandException.usage(
          "--name [%s] is invalid".formatted(name), "use up to 50 letters, digits and . _ -");
    } else if (kind == Relay.POLLING && (slot != null || publication != null || shards != null)) {
      throw CommandException.usage(
          "The polling relay has no slot, publication or shards",
          "scale it with --set tasks.max=N");
    } else if (isOneTable
        && (relay == Relay.POLLING
            || shards != null
            || !presets.isEmpty()
            || explicitTopics.topics().isPresent())) {
      throw CommandException.usage(
          "The one-table setup has no polling relay, shards, presets or explicit topics",
          "omit that option, or omit --one-table");
    } else if (passwordReference != null && !passwordReference.matches("\\$\\{[^:}]+:[^}]+}")) {
      throw CommandException.usage(
          "--db-password-ref is not a config provider reference",
          "use the form '${provider:path:key}', in single quotes");
    } else if (port != null && (port < 1 || port > 65_535)) {
      throw CommandException.usage("--db-port is " + port, "use 1 to 65535");
    }
    checkTopicPattern();
    // Parse --explicit-topics only to validate it. The call throws if the value is invalid.
    var _ = explicitTopics.topics();
    for (String key : settings.keySet()) {
      if (OPTION_OF_KEY.containsKey(key)) {
        throw CommandException.usage("--set cannot change " + key, "use " + OPTION_OF_KEY.get(key));
      }
    }
  }

  private void checkTopicPattern() {
    // Check that the pattern yields a valid topic name. This also catches a pattern that the user
    // has put in double quotes instead of single quotes. The shell then treats the placeholder as
    // an unset variable, and expands "shop.${aggregate_type}" to "shop.".
    if (topicPattern != null
        && !topicPattern.replace(AGGREGATE_TYPE, "a").matches("\\w([\\w.-]{0,247}[A-Za-z0-9])?")) {
      throw CommandException.usage(
          "--topic-pattern [%s] does not give a topic name".formatted(topicPattern),
          "use single quotes, as in 'shop.${aggregate_type}'");
    }
  }

  /** Whether {@code --topic-pattern} is given. */
  public boolean hasTopicPattern() {
    return topicPattern != null;
  }

  /** The value of {@code --name}, if it is given. */
  public Optional<String> givenName() {
    return Optional.ofNullable(name);
  }

  /** The name of the connector, without a shard suffix. */
  public String name(Relay kind) {
    return name != null ? name : kind == Relay.CDC ? "outbox" : "outbox-polling";
  }

  /** Returns the connector's name, converted to the characters that a slot name allows. */
  public String identifier(Relay kind) {
    return name(kind).toLowerCase(Locale.ROOT).replaceAll("\\W", "_");
  }

  /**
   * Chooses the slot name, the publication name and the number of shards for an outbox that has no
   * slot yet. Returns a copy of {@code defaults} in which each of these values is replaced if the
   * options give it.
   */
  public Outbox names(Outbox defaults) {
    boolean named = name != null && relay != Relay.POLLING;
    String slotName = named ? identifier(Relay.CDC) : defaults.slot();
    if (isOneTable && publication != null) {
      // The one-table writer and SQL files expect the slot to have the publication's name.
      slotName = publication;
    }
    return defaults.with(
        requireNonNullElse(slot, slotName),
        requireNonNullElse(publication, named ? identifier(Relay.CDC) : defaults.publication()),
        requireNonNullElse(shards, defaults.shards()));
  }

  /**
   * Returns the connector settings for the host, the port and the database name with which this
   * command has connected to the given database.
   */
  public static Map<String, String> addressOf(PostgresDatabase database) throws SQLException {
    Map<String, String> address = new LinkedHashMap<>();
    address.put("database.hostname", database.address().host());
    address.put("database.port", database.address().port());
    address.put("database.dbname", database.url().database());
    return address;
  }

  /** Tests whether a connector has the address under which the workers reach the database. */
  public Predicate<Connector> hasWorkerAddress(PostgresDatabase reached) throws SQLException {
    Map<String, String> address = addressOf(reached);
    databaseSettings().forEach(address::replace);
    return connector -> connector.config().entrySet().containsAll(address.entrySet());
  }

  /** Whether {@code --set} names this key. */
  public boolean sets(String key) {
    return settings.containsKey(key);
  }

  /**
   * Whether the connector needs no database password. That is the case if {@code --set} configures
   * an authentication plugin for the JDBC driver, or removes the password by giving it an empty
   * value.
   */
  public boolean needsNoPassword() {
    return hasAuthenticationPlugin(settings) || "".equals(settings.get(PASSWORD));
  }

  /**
   * Whether a connector with these settings gets its database password from an authentication
   * plugin of the JDBC driver.
   */
  public static boolean hasAuthenticationPlugin(Map<String, String> config) {
    return !config.getOrDefault("driver.authenticationPluginClassName", "").isEmpty();
  }

  /** Applies {@code --set} and {@code --explicit-topics}. */
  public void applySettings(Map<String, String> config) {
    // An empty value in --set removes the setting, with one exception. The setting explicit.topics
    // lists the topics that writers may name for an event, and the connector records that list in
    // the database. Only an empty value makes the connector clear the recorded list. Removing the
    // setting does not. So if the configuration already has explicit.topics, the key stays and gets
    // the empty value.
    settings.forEach((key, value) ->
        config.compute(
            key,
            (same, old) ->
                value.isEmpty() && (old == null || !key.endsWith(ExplicitTopics.KEY))
                    ? null
                    : value));
    explicitTopics.applyTo(config);
  }

  /**
   * Makes a new connector fail on an invalid event if its other settings prevent it from parking
   * events. The method does so by changing the setting {@code on.violation} from {@code park} to
   * {@code fail}. It changes only a value that comes from the preset, and keeps a value that the
   * user has given with {@code --set}.
   */
  public void failWhereParkingCannotWork(Map<String, String> config) {
    ConnectorModel connector = new ConnectorModel(config);
    String key = connector.ruleKey("on.violation");
    if (connector.parks() && !sets(key) && connector.parkingObstacle().isPresent()) {
      config.put(key, "fail");
    }
  }

  /**
   * Gives {@code OutboxCdcSource} two tasks if it can run a standby, and otherwise one. The method
   * changes only the values of the presets, 1 and 2. It keeps a value that {@code --set} gives, and
   * does not add a key that the user has removed.
   */
  public void chooseTasks(Map<String, String> config) {
    ConnectorModel connector = new ConnectorModel(config);
    if (connector.kind() == ConnectorModel.Kind.CDC
        && !sets(TASKS)
        && connector.setting(TASKS, "").matches("[12]")) {
      config.put(TASKS, connector.supportsStandby() ? "2" : "1");
    }
  }

  /**
   * Returns the connector's {@code database.*} settings for which the user has given an option,
   * such as {@code --db-host}.
   */
  public Map<String, String> databaseSettings() {
    Map<String, String> given = new LinkedHashMap<>();
    given.compute("database.hostname", (key, old) -> host);
    given.compute("database.port", (key, old) -> port == null ? null : port.toString());
    given.compute("database.dbname", (key, old) -> database);
    given.compute("database.user", (key, old) -> user);
    given.compute(PASSWORD, (key, old) -> settings.getOrDefault(PASSWORD, passwordReference));
    return given;
  }

  /**
   * Builds the connector configurations. CDC needs one connector for each shard, and polling needs
   * a single connector.
   *
   * @param defaults connector settings that override those of the preset. Command-line options in
   *     turn override these settings.
   */
  public List<Rendered> render(
      Relay kind, String connector, Outbox names, Map<String, String> defaults) {
    List<Rendered> connectors = new ArrayList<>();
    for (String shardName : kind == Relay.CDC ? names.perShard(connector) : List.of(connector)) {
      Map<String, String> config = isOneTable ? Presets.ofOneTable() : Presets.of(kind, presets);
      if (host != null) {
        config.put("database.port", "5432");
      }
      if (needsNoPassword()) {
        config.remove(PASSWORD);
      }
      config.putAll(defaults);
      config.remove(PASSWORD, "");
      if (defaults.containsKey(URL)) {
        config.keySet().removeAll(List.of("database.hostname", "database.port", "database.dbname"));
      }
      if (!defaults.containsKey("database.user")
          && user == null
          && LOGIN_IS_OPTIONAL.matcher(defaults.getOrDefault(URL, "")).matches()) {
        config.keySet().removeAll(List.of("database.user", PASSWORD));
      }
      config.putAll(databaseSettings());
      if (platform.tls) {
        config.putIfAbsent("database.sslmode", "require");
      }
      if (kind == Relay.CDC) {
        int shard = connectors.size();
        config.put("topic.prefix", shardName.replaceAll("[^\\w.-]", "_"));
        config.put("slot.name", names.slots().get(shard));
        config.put("publication.name", names.publications().get(shard));
      } else {
        config.put("table", names.table());
        config.remove("topic.pattern");
      }
      config.putAll(topicSettings(kind));
      applySettings(config);
      failWhereParkingCannotWork(config);
      chooseTasks(config);
      connectors.add(new Rendered(shardName, config));
    }
    return connectors;
  }

  /**
   * Returns the settings that apply {@code --topic-pattern} to a new connector. The result is empty
   * if the option is not given.
   */
  public Map<String, String> topicSettings(Relay kind) {
    Map<String, String> given = new LinkedHashMap<>();
    if (topicPattern == null) {
      return given;
    }
    if (kind == Relay.CDC) {
      given.put("transforms.guard.topic.pattern", topicPattern);
      given.put(
          "transforms.outbox.route.topic.replacement",
          topicPattern.replace(AGGREGATE_TYPE, "${routedByValue}"));
    } else {
      given.put("topic.pattern", topicPattern);
    }
    return given;
  }
}
