package org.outboxconnect.operations.config;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.outboxconnect.connect.OutboxCdcSource;
import org.outboxconnect.connect.PollingOutboxSource;
import org.outboxconnect.connect.internal.cdc.CdcValidation;
import org.outboxconnect.contract.internal.Resources;
import org.outboxconnect.contract.internal.connector.ConnectorModel.Kind;
import org.outboxconnect.records.internal.guard.UnknownKeys;

/**
 * Checks the keys of a connector file, for example for duplicates and misspellings. For this
 * project's connectors, it also runs the part of the connector's own validation that needs no
 * database.
 */
final class KeyRules {

  static final Set<String> DEBEZIUM_KEYS =
      Set.copyOf(Resources.text(KeyRules.class, "debezium-connector.keys").lines().toList());

  private static final Map<String, String> RENAMED =
      Map.of(
          "table.whitelist", "table.include.list",
          "table.blacklist", "table.exclude.list",
          "schema.whitelist", "schema.include.list",
          "schema.blacklist", "schema.exclude.list",
          "column.whitelist", "column.include.list",
          "column.blacklist", "column.exclude.list");

  /**
   * The keys that locate the database. The polling connector requires either {@code database.url},
   * or all of the other three keys.
   */
  private static final Set<String> ADDRESS_KEYS =
      Set.of("database.hostname", "database.dbname", "database.user", "database.url");

  private static final Set<String> CONNECT_KEYS =
      Set.of(
          "errors.tolerance",
          "exactly.once.support",
          "key.converter",
          "value.converter",
          "header.converter",
          "transforms",
          "predicates",
          "tasks.max",
          "transaction.boundary");

  private KeyRules() {}

  static void checkFile(Setup setup) {
    for (String key : setup.file.doubled()) {
      setup.warn(
          "key-doubled", key, "the key occurs twice, and only this value counts", "remove one");
    }
    for (String key : setup.file.notText()) {
      setup.rejected(
          "value-not-text",
          key,
          "Connect accepts only strings, numbers and booleans. [Hint: write a list as one string with commas]");
    }
    setup.config.forEach((key, value) -> {
      if (Secrets.isSecret(key) && Secrets.isPlain(key, value)) {
        setup.warn(
            "secret-in-plain-text",
            key,
            "the REST API and the config topic expose it",
            "use a config provider, such as ${dir:/etc/outbox/secrets:db-password}");
      }
    });
  }

  static void checkUnknownClass(Setup setup) {
    String key = "connector.class";
    setup.report(
        !setup.has(key)
            || setup.is(
                key, ".*(outboxconnect|outbox\\w*source|debezium\\.connector\\.postgres).*"),
        "connector-class",
        key,
        "that is not a PostgreSQL outbox relay, so its settings were not checked",
        "use org.outboxconnect.connect.OutboxCdcSource, OneTableOutboxSource or PollingOutboxSource, or Debezium's PostgresConnector");
  }

  static void checkConnector(Setup setup) {
    switch (setup.kind) {
      case CDC, ONE_TABLE -> {
        setup.rejected(
            "connector-value",
            CdcValidation.validateOffline(resolved(setup, new OutboxCdcSource().config())));
        checkSpelling(setup);
      }
      case POLLING -> {
        PollingOutboxSource source = new PollingOutboxSource();
        setup.rejected("connector-value", source.validateOffline(resolved(setup, source.config())));
      }
      default -> {
        Stream.of("database.hostname", "database.user", "database.dbname", "topic.prefix")
            .filter(key -> !setup.has(key))
            .forEach(key ->
                setup.error(
                    "key-missing",
                    key,
                    "Debezium 2.0 and later do not start without it",
                    "set it"));
        checkSpelling(setup);
      }
    }
  }

  /**
   * Returns a copy of the settings without references to config providers. Only a Connect worker
   * can resolve such a reference. An optional setting with a reference is therefore removed, so
   * that its default applies. A required setting with a reference gets a dummy value.
   */
  private static Map<String, String> resolved(Setup setup, ConfigDef definition) {
    Map<String, String> settings = new HashMap<>(setup.config);
    settings.keySet().removeIf(setup::isReference);
    definition
        .configKeys()
        .forEach((key, declared) -> {
          if (setup.isReference(key) && (!declared.hasDefault() || ADDRESS_KEYS.contains(key))) {
            settings.put(key, "provided");
          }
        });
    return settings;
  }

  /**
   * Reports misspelt and renamed keys.
   *
   * <p>Our connectors reject a misspelt Debezium key, so for them this method reports an error.
   * Debezium's {@code PostgresConnector} ignores a misspelt key, and the setting that the user
   * meant keeps its default value. For that connector, this method reports only a warning, because
   * other checks of the connector file find out whether the default is acceptable.
   */
  private static void checkSpelling(Setup setup) {
    UnknownKeys.misspelt(DEBEZIUM_KEYS, setup.config.keySet())
        .forEach((key, hint) ->
            setup.report(
                setup.kind != Kind.DEBEZIUM,
                "key-misspelt",
                key,
                "Debezium has no such key",
                hint));
    UnknownKeys.misspelt(CONNECT_KEYS, setup.config.keySet())
        .forEach((key, hint) ->
            setup.warn(
                "key-misspelt",
                key,
                "Connect ignores this key",
                Setup.movingKeys(misspellsKeyConverter(key), hint)));
    for (String key : setup.config.keySet()) {
      if (RENAMED.containsKey(key)) {
        setup.warn(
            "key-renamed", key, "Debezium 2.0 and later ignore it", "use " + RENAMED.get(key));
      }
    }
  }

  private static boolean misspellsKeyConverter(String key) {
    return !UnknownKeys.misspelt(Set.of("key.converter"), Set.of(key)).isEmpty();
  }
}
