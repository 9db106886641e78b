package org.outboxconnect.operations.config;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Checks that several connectors share nothing that must be unique, such as a name or a replication
 * slot. It also checks that one PostgreSQL server has enough slots and WAL senders for all of them.
 */
final class Together {

  private final List<Finding> findings = new ArrayList<>();

  private Together() {}

  static List<Finding> check(Map<String, Setup> setups, Optional<ServerLimits> server) {
    Together together = new Together();
    Map<String, Setup> cdc = new TreeMap<>(setups);
    cdc.values().removeIf(setup -> !setup.model.readsSlot());
    for (List<String> files :
        sharing(setups, setup -> setup.file.name().orElse(setup.value("name")))) {
      together.shared(
          true,
          "shared-name",
          "name",
          files,
          "Connect rejects the second connector, or replaces the first");
    }
    for (List<String> files :
        sharing(cdc, setup -> on(setup, "slot.name", "database.hostname", "database.port"))) {
      together.shared(
          true,
          "shared-slot",
          "slot.name",
          files,
          "only one connector at a time reads the slot, and the other misses those events");
    }
    for (List<String> files :
        sharing(
            cdc,
            setup ->
                on(
                    setup,
                    "publication.name",
                    "database.hostname",
                    "database.port",
                    "database.dbname"))) {
      together.publication(
          files,
          files.stream()
              .map(cdc::get)
              .anyMatch(setup -> setup.is("publication.autocreate.mode", "filtered")));
    }
    for (List<String> files : sharing(cdc, setup -> on(setup, "topic.prefix"))) {
      together.shared(
          false,
          "shared-topic-prefix",
          "topic.prefix",
          files,
          "they share a heartbeat topic, and each start waits for Debezium's JMX names");
    }
    server.ifPresent(limits -> {
      together.capacity(
          "too-few-slots",
          "max_replication_slots",
          cdc.size(),
          limits.maxReplicationSlots() - limits.otherSlots());
      together.capacity(
          "too-few-senders",
          "max_wal_senders",
          cdc.size(),
          limits.maxWalSenders() - limits.otherSenders());
    });
    return List.copyOf(together.findings);
  }

  /**
   * Returns a string that is equal for two connectors if their values of {@code key} conflict. The
   * string consists of that value, followed by the values of the {@code scope} keys. The {@code
   * scope} keys say where the value must be unique. For example, a slot name must be unique only
   * among the connectors with the same host and port. Equal references to config providers count as
   * equal values.
   */
  private static String on(Setup setup, String key, String... scope) {
    Function<String, String> value =
        name -> setup.config.getOrDefault(name, setup.value(name)).strip();
    return value.apply(key).isEmpty()
        ? ""
        : value.apply(key) + Arrays.stream(scope).map(value).toList();
  }

  private static List<List<String>> sharing(
      Map<String, Setup> setups, Function<Setup, String> what) {
    Map<String, List<String>> files = new LinkedHashMap<>();
    setups.forEach((file, setup) ->
        files.computeIfAbsent(what.apply(setup), value -> new ArrayList<>()).add(file));
    files.remove("");
    return files.values().stream().filter(list -> list.size() > 1).toList();
  }

  private void publication(List<String> files, boolean altered) {
    shared(
        altered,
        altered ? "shared-publication-altered" : "shared-publication",
        "publication.name",
        files,
        altered
            ? "one connector removes the other's tables from the publication"
            : "a change of the publication affects all of them");
  }

  private void shared(boolean isError, String rule, String key, List<String> files, String effect) {
    findings.add(
        new Finding(
            rule,
            isError ? Severity.REFUSED : Severity.WARNING,
            key,
            "%s is the same in [%s]: %s".formatted(key, String.join("], [", files), effect),
            "give each connector its own " + key));
  }

  private void capacity(String rule, String setting, int connectors, int free) {
    if (connectors > Math.max(0, free)) {
      findings.add(
          new Finding(
              rule,
              Severity.REFUSED,
              setting,
              "%s leaves %d for %d connectors: the others cannot start"
                  .formatted(setting, Math.max(0, free), connectors),
              "raise it, and restart PostgreSQL"));
    }
  }
}
