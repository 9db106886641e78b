package org.outboxconnect.operations.config;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.outboxconnect.contract.internal.connector.ConnectorModel.Kind;

/**
 * Finds connector settings that lose, corrupt, reorder or block events, without contacting a
 * server. It can check our three connectors for PostgreSQL, and Debezium's PostgreSQL connector.
 * This class is thread-safe.
 *
 * <p>A value that refers to a config provider cannot be checked, and is accepted.
 */
public final class ConnectorCheck {

  private ConnectorCheck() {}

  /**
   * Checks one connector, without the worker's properties.
   *
   * @param connectorJson {@code {"name": …, "config": {…}}} or the inner object alone
   * @return the findings; empty if all is well
   * @throws UnreadableConnectorException if the text is not a JSON object
   */
  public static List<Finding> check(String connectorJson) {
    return find(connectorJson, Optional.empty());
  }

  /**
   * Checks one connector together with the properties of its worker.
   *
   * @param connectorJson {@code {"name": …, "config": {…}}} or the inner object alone
   * @param workerProperties all of the worker's properties; the check assumes Connect's default for
   *     a property that is missing
   * @return the findings; empty if all is well
   * @throws UnreadableConnectorException if the text is not a JSON object
   */
  public static List<Finding> check(String connectorJson, Map<String, String> workerProperties) {
    return find(connectorJson, Optional.of(Map.copyOf(workerProperties)));
  }

  /**
   * Checks that several connectors do not share something that each needs for itself, such as a
   * replication slot, and that one database server can serve them all. This method does not check
   * each connector's own settings. Use {@link #check(String)} for that.
   *
   * @param connectorJsons a map from the name of each connector's file to the JSON text of that
   *     file, in any order
   * @param server the limits of the server, if they are known
   * @return the findings; empty if all is well
   * @throws UnreadableConnectorException if a text is not a JSON object; the exception's message
   *     names the file
   */
  public static List<Finding> checkTogether(
      Map<String, String> connectorJsons, Optional<ServerLimits> server) {
    Map<String, Setup> setups = new LinkedHashMap<>();
    connectorJsons.entrySet().stream()
        .sorted(Map.Entry.comparingByKey())
        .forEach(file -> setups.put(file.getKey(), read(file.getKey(), file.getValue())));
    return Together.check(setups, server);
  }

  private static Setup read(String file, String json) {
    try {
      return new Setup(ConnectorFile.parse(json), Optional.empty());
    } catch (UnreadableConnectorException e) {
      throw new UnreadableConnectorException(
          "[%s]: %s".formatted(file, e.hinted().problem()), e.hinted().hint());
    }
  }

  private static List<Finding> find(String json, Optional<Map<String, String>> worker) {
    Objects.requireNonNull(json, "connectorJson");
    Setup setup = new Setup(ConnectorFile.parse(json), worker);
    KeyRules.checkFile(setup);
    if (setup.kind == Kind.OTHER) {
      KeyRules.checkUnknownClass(setup);
    } else if (setup.kind == Kind.DEBEZIUM && DebeziumRules.readsFullInstallation(setup)) {
      DebeziumRules.refuseFullInstallation(setup);
    } else {
      checkRelay(setup);
    }
    return setup.findings.stream().distinct().toList();
  }

  private static void checkRelay(Setup setup) {
    // Run ChainRules first. Besides checking the SMTs, it adds the default settings of the SMT
    // OutboxGuard to "setup", and later rules read those defaults.
    ChainRules.check(setup);
    RouterRules.check(setup);
    if (setup.kind != Kind.POLLING) {
      FilterRules.check(setup);
    }
    if (setup.kind == Kind.DEBEZIUM) {
      DebeziumRules.check(setup);
    }
    DeliveryRules.check(setup);
    if (setup.worker.isPresent()) {
      WorkerRules.check(setup);
    }
    // Run this check last, because it skips the keys for which another rule has reported an error.
    KeyRules.checkConnector(setup);
  }
}
