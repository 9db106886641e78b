package org.outboxconnect.connect;

import java.time.Duration;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.connect.errors.ConnectException;
import org.outboxconnect.connect.internal.delivery.trial.ChainProbe;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.postgresql.internal.PostgresStore;
import org.outboxconnect.postgresql.internal.Reports;
import org.outboxconnect.records.internal.guard.UnknownKeys;
import org.outboxconnect.relay.internal.engine.RelaySettings;
import org.outboxconnect.relay.internal.engine.Stores;
import org.outboxconnect.relay.store.OutboxStore;
import org.outboxconnect.relay.store.StoreSettings;

/** Settings of {@link PollingOutboxSource}. */
final class PollingConfig extends RelaySettings {

  /**
   * The size limit of a batch of events, counting payloads, keys and headers. The last event of a
   * batch may take the batch over this limit.
   */
  static final long MAX_BATCH_BYTES = 16L * 1024 * 1024;

  static final ConfigDef CONFIG_DEF =
      addTo(DatabaseSettings.addTo(new ConfigDef()))
          .define(
              ChainProbe.ENABLED_KEY,
              ConfigDef.Type.BOOLEAN,
              true,
              ConfigDef.Importance.LOW,
              ChainProbe.ENABLED_DOC,
              "SMTs and converters",
              1,
              ConfigDef.Width.SHORT,
              "Probe failed events");

  /** The keys that Connect reads itself, and also passes to the connector. */
  private static final Pattern OF_CONNECT =
      Pattern.compile(
          "name|connector\\.(class|plugin\\.version)|tasks\\.max(\\.enforce)?|config\\.action\\.reload"
              + "|exactly\\.once\\.support|offsets\\.storage\\.topic|task\\.(index|count)"
              + "|((key|value|header)\\.converter|transforms|predicates|transaction\\.boundary)(\\..*)?"
              + "|(errors|topic\\.creation|(producer|consumer|admin)\\.override)\\..*");

  PollingConfig(Map<String, String> settings) {
    super(CONFIG_DEF, settings);
    combinationErrors(settings)
        .forEach((key, error) -> {
          throw new ConfigException(error);
        });
  }

  /**
   * Checks that the settings fit together, and returns an error message for each key that does not
   * fit. PostgreSQL needs the settings for the host, the database name and the user. Any other
   * database needs {@code database.url} instead. The setting {@code explicit.topics}, which lets
   * events name their own topics, needs {@link OutboxConverter}.
   */
  static SortedMap<String, String> combinationErrors(Map<String, String> settings) {
    SortedMap<String, String> errors = new TreeMap<>();
    for (String key : new ConnectorModel(settings).missingConverters()) {
      errors.put(
          key,
          "explicit.topics needs binary keys and values. [Hint: set %s=%s]"
              .formatted(key, OutboxConverter.class.getName()));
    }
    String url = settings.get(DatabaseSettings.URL_CONFIG);
    if (url == null) {
      Stream.of(
              DatabaseSettings.HOST_CONFIG,
              DatabaseSettings.NAME_CONFIG,
              DatabaseSettings.USER_CONFIG)
          .filter(key -> settings.get(key) == null)
          .forEach(key ->
              errors.put(
                  key,
                  "Missing required configuration \"%s\" which has no default value."
                      .formatted(key)));
    } else if (url.strip().matches("(?s)(jdbc:)?postgres.*")) {
      errors.put(
          DatabaseSettings.URL_CONFIG,
          "database.url is not for PostgreSQL. [Hint: use database.hostname, database.port and database.dbname]");
    } else {
      settings.keySet().stream()
          .filter(key ->
              key.matches("database\\.(hostname|port|dbname|ssl.*)") && settings.get(key) != null)
          .forEach(key ->
              errors.put(
                  key,
                  "%s has no effect beside database.url. [Hint: remove it; the URL takes the address and the TLS settings]"
                      .formatted(key)));
    }
    return errors;
  }

  /** Whether {@code database.url} is set, which means that the database is not PostgreSQL. */
  boolean hasUrl() {
    return getPassword(DatabaseSettings.URL_CONFIG) != null;
  }

  /**
   * Creates the {@link OutboxStore}, through which the relay accesses the database that {@code
   * database.url} names. This method does not connect to the database.
   *
   * @throws ConnectException if the URL is invalid, or if no implementation of {@code OutboxStore}
   *     or no driver is installed for that kind of database
   */
  OutboxStore urlStore() {
    Map<String, String> given = originalsStrings();
    String password = getPassword(DatabaseSettings.PASSWORD_CONFIG).value();
    try {
      return Stores.forUrl(
          getPassword(DatabaseSettings.URL_CONFIG).value(),
          getString(DatabaseSettings.USER_CONFIG),
          password.isEmpty() ? null : password,
          "%.250s task %s".formatted(given.get("name"), given.get(PollingOutboxTask.INDEX)),
          forStore());
    } catch (IllegalArgumentException e) {
      throw new ConnectException(e.getMessage());
    }
  }

  /**
   * Returns the configured keys that neither the connector nor Connect reads. Each key is mapped to
   * advice for the user.
   */
  static SortedMap<String, String> unknownKeys(Map<String, String> settings) {
    SortedMap<String, String> hints =
        new TreeMap<>(
            UnknownKeys.hints(
                CONFIG_DEF,
                settings.keySet().stream()
                    .filter(key -> !OF_CONNECT.matcher(key).matches())
                    .toList()));
    if (settings.get(DatabaseSettings.URL_CONFIG) == null) {
      hints.keySet().removeIf(DatabaseSettings.OF_DRIVER.asMatchPredicate());
      hints.replaceAll((key, hint) ->
          key.startsWith(DatabaseSettings.DRIVER_PREFIX)
              ? "the relay sets this property itself; remove it, and use the database.* keys for the login and TLS"
              : hint);
    }
    return hints;
  }

  boolean carriesBytes() {
    return new ConnectorModel(originalsStrings()).hasOutboxConverter();
  }

  StoreSettings forStore() {
    return forStore(MAX_BATCH_BYTES);
  }

  /**
   * Creates the {@link OutboxStore} for PostgreSQL. This method does not connect to the database.
   *
   * @param checkInterval how often the relay checks that the outbox table is usable. At the same
   *     interval, the relay searches the whole table for unpublished events. Between these
   *     searches, each query for events continues from the last position that was read.
   */
  PostgresStore store(Reports reports, Duration checkInterval) {
    return new PostgresStore(
        new DatabaseSettings(this), forStore(), carriesBytes(), reports, checkInterval);
  }
}
