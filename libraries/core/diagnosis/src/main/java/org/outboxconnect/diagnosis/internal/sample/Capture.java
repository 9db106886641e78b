package org.outboxconnect.diagnosis.internal.sample;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;

/**
 * The settings that decide whether Debezium's {@code PostgresConnector} or {@code
 * OneTableOutboxSource} captures an outbox.
 *
 * @param settings the values of those {@link #KEYS} that the connector sets
 * @param startsAtSlot whether the connector is {@code OneTableOutboxSource}, which starts at the
 *     slot whatever offset is stored
 */
public record Capture(Map<String, String> settings, boolean startsAtSlot) {

  /**
   * The keys of the connector settings that decide what is captured. None of these settings holds a
   * secret.
   */
  public static final Set<String> KEYS =
      Set.of(
          "schema.include.list",
          "schema.exclude.list",
          "table.include.list",
          "table.exclude.list",
          "skipped.operations",
          "publication.name",
          "heartbeat.action.query");

  /** Copies the map. */
  public Capture {
    settings = Map.copyOf(settings);
  }

  /** Selects the settings in {@link #KEYS}. Returns null for a connector of any other class. */
  public static @Nullable Capture of(ConnectorModel model) {
    return model.isDebezium() || model.isOneTable()
        ? new Capture(
            model.settings().entrySet().stream()
                .filter(setting -> KEYS.contains(setting.getKey()))
                .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue)),
            model.isOneTable())
        : null;
  }

  /** The publication that the connector reads. */
  public String publication() {
    return new ConnectorModel(settings)
        .setting("publication.name", startsAtSlot ? "outbox" : "dbz_publication");
  }

  /**
   * Whether the connector has the heartbeat of the one-table setup, which advances an idle slot.
   */
  public boolean hasOneTableHeartbeat() {
    return startsAtSlot
        || settings.getOrDefault("heartbeat.action.query", "").contains("'outbox-heartbeat'");
  }

  /**
   * Returns the setting that prevents the connector from capturing the events of an outbox, as
   * {@code key=value}; empty if there is no such setting.
   */
  public Optional<String> excluding(OutboxSample outbox) {
    OutboxWatch watch = outbox.watch();
    ConnectorModel model = new ConnectorModel(settings);
    return Stream.of(
            model.filterExcluding("schema", watch.schema()),
            model.filterExcluding("table", watch.schema() + "." + watch.table()),
            where(
                "skipped.operations",
                value -> ConnectorModel.split(value.toLowerCase(Locale.ROOT)).contains("c")),
            where(
                "publication.name",
                value -> watch.publication() != null && !value.equals(watch.publication())))
        .flatMap(Optional::stream)
        .findFirst()
        .map(key -> key + "=" + settings.get(key));
  }

  /**
   * Returns the key if its value matches the predicate. It ignores a value that refers to a config
   * provider, because only the Kafka Connect worker can resolve that.
   */
  private Optional<String> where(String key, Predicate<String> excludes) {
    String value = settings.getOrDefault(key, "").strip();
    return Optional.of(key)
        .filter(
            _ -> !value.isEmpty() && !ConnectorModel.isReference(value) && excludes.test(value));
  }
}
