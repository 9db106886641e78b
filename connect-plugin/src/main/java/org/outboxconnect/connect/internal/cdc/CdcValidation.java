package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigValue;
import org.apache.kafka.connect.errors.ConnectException;
import org.outboxconnect.connect.internal.JdbcDriver;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Chain;
import org.outboxconnect.connect.internal.cdc.config.OwnedSettings;
import org.outboxconnect.connect.internal.cdc.config.Problem;
import org.outboxconnect.connect.internal.cdc.postgres.CdcConnection;
import org.outboxconnect.connect.internal.cdc.postgres.DatabaseCheck;
import org.outboxconnect.connect.internal.cdc.postgres.OneTableCheck;
import org.outboxconnect.connect.internal.cdc.reader.DebeziumStream;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.records.internal.guard.UnknownKeys;
import org.outboxconnect.smt.internal.plugin.SingleRelease;

/**
 * Answers Connect's {@code config/validate} request for the CDC connector. It checks the settings
 * first, and checks the database only if they are valid.
 */
public final class CdcValidation {

  private CdcValidation() {}

  /**
   * Validates the settings, and reports each problem under the configuration key that the problem
   * concerns.
   */
  public static Config validate(Map<String, String> settings) {
    Map<String, ConfigValue> values = CdcConfig.definition().validateAll(settings);
    if (new ConnectorModel(settings).isOneTable()) {
      Set<String> own = CdcConfig.oneTableDefinition().names();
      values
          .values()
          .removeIf(each -> !own.contains(each.name()) && each.errorMessages().isEmpty());
    }
    try {
      SingleRelease.require();
      JdbcDriver.require();
      DebeziumStream.connector();
    } catch (ConnectException e) {
      report(values, "connector.class", String.valueOf(e.getMessage()));
    }
    if (isValid(values)) {
      CdcConfig config = new CdcConfig(settings);
      settingProblems(config.given())
          .forEach(problem -> report(values, problem.key(), problem.text()));
      reportMisspeltKeys(config, values);
      if (isValid(values)) {
        databaseProblems(config).forEach(problem -> report(values, problem.key(), problem.text()));
      }
      if (isValid(values)) {
        addDebeziumErrors(config, values);
      }
    }
    return new Config(new ArrayList<>(values.values()));
  }

  /** The part of {@link #validate} that needs neither a database nor Debezium. */
  public static Config validateOffline(Map<String, String> settings) {
    Map<String, ConfigValue> values = CdcConfig.definition().validateAll(settings);
    return report(values, settingProblems(settings));
  }

  /**
   * Checks only the order and predicates of the SMTs. It also works for the settings of Debezium's
   * {@code PostgresConnector}.
   */
  public static Config validateChain(Map<String, String> settings) {
    return report(new HashMap<>(), new Chain(settings).problems());
  }

  /**
   * Checks only that no table or schema filter leaves out an outbox.
   *
   * @param outboxes names of the form schema.table
   */
  public static Config validateFilters(Map<String, String> settings, List<String> outboxes) {
    return report(new HashMap<>(), OwnedSettings.filterProblems(settings, outboxes));
  }

  static List<Problem> settingProblems(Map<String, String> settings) {
    List<Problem> problems = new ArrayList<>(OwnedSettings.problems(settings));
    problems.addAll(new Chain(settings).problems());
    return problems;
  }

  private static List<Problem> databaseProblems(CdcConfig config) {
    try (CdcConnection database = CdcConnection.open(config)) {
      if (config.isOneTable()) {
        return oneTableProblems(OneTableCheck.of(database, config), config);
      }
      DatabaseCheck check = DatabaseCheck.of(database, config);
      DatabaseCheck.requireReplication(database, config);
      List<Problem> problems = new ArrayList<>(check.problems);
      // The connector creates its slot by itself, but cannot repair a publication.
      check
          .streamFault()
          .filter(fault -> !fault.key().equals(CdcConfig.SLOT))
          .ifPresent(problems::add);
      problems.addAll(OwnedSettings.filterProblems(config.given(), List.copyOf(check.outboxes)));
      for (String outbox : check.outboxes) {
        problems.addAll(DatabaseCheck.routingProblems(database, config, outbox));
      }
      if (problems.isEmpty()) {
        problems.addAll(check.harmfulChanges(database, config));
      }
      return problems.stream().distinct().toList();
    } catch (SQLException e) {
      return List.of(Problem.of(e, config));
    }
  }

  private static List<Problem> oneTableProblems(OneTableCheck check, CdcConfig config) {
    List<Problem> problems = new ArrayList<>(check.blocker().stream().toList());
    problems.addAll(check.omissions());
    problems.addAll(OwnedSettings.filterProblems(config.given(), check.outboxes()));
    return problems;
  }

  /**
   * Reports the keys that look like misspellings of known ones. Other unknown keys are accepted,
   * because Debezium and the JDBC driver also read keys that are not in their lists of settings.
   */
  private static void reportMisspeltKeys(CdcConfig config, Map<String, ConfigValue> values) {
    Set<String> known = new HashSet<>(CdcConfig.definition().names());
    known.addAll(DebeziumStream.connector().config().names());
    UnknownKeys.misspelt(known, config.given().keySet())
        .forEach((key, hint) -> report(values, key, "Unknown: " + hint));
  }

  private static void addDebeziumErrors(CdcConfig config, Map<String, ConfigValue> values) {
    for (ConfigValue value :
        DebeziumStream.connector().validate(config.forDebezium()).configValues()) {
      value.errorMessages().forEach(error -> report(values, value.name(), error));
    }
  }

  private static Config report(Map<String, ConfigValue> values, List<Problem> problems) {
    problems.forEach(problem -> report(values, problem.key(), problem.text()));
    return new Config(new ArrayList<>(values.values()));
  }

  private static void report(Map<String, ConfigValue> values, String key, String error) {
    values.computeIfAbsent(key, ConfigValue::new).addErrorMessage(error);
  }

  private static boolean isValid(Map<String, ConfigValue> values) {
    return values.values().stream().allMatch(value -> value.errorMessages().isEmpty());
  }
}
