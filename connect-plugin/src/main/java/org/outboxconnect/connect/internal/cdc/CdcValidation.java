package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigValue;
import org.apache.kafka.connect.errors.ConnectException;
import org.outboxconnect.connect.internal.JdbcDriver;
import org.outboxconnect.smt.internal.plugin.UnknownKeys;

/** Answers Connect's {@code config/validate}: the values first, then the database. */
public final class CdcValidation {

  private CdcValidation() {}

  /** Reports each problem on the key that it concerns. */
  public static Config validate(Map<String, String> settings) {
    Map<String, ConfigValue> values = CdcConfig.definition().validateAll(settings);
    try {
      JdbcDriver.require();
      DebeziumStream.connector();
    } catch (ConnectException e) {
      report(values, "connector.class", String.valueOf(e.getMessage()));
    }
    if (isValid(values)) {
      CdcConfig config = new CdcConfig(settings);
      settingProblems(config).forEach(problem -> report(values, problem.key(), problem.text()));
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

  static List<Problem> settingProblems(CdcConfig config) {
    List<Problem> problems = new ArrayList<>(OwnedSettings.problems(config.given()));
    problems.addAll(new Chain(config.given()).problems());
    return problems;
  }

  private static List<Problem> databaseProblems(CdcConfig config) {
    try (Database database = Database.open(config)) {
      Findings findings = Findings.of(database, config);
      List<Problem> problems = new ArrayList<>(findings.problems);
      problems.addAll(OwnedSettings.filterProblems(config.given(), findings.outboxes));
      return problems.stream().distinct().toList();
    } catch (SQLException e) {
      return List.of(Problem.of(e));
    }
  }

  /**
   * Other unknown keys pass, because Debezium and the driver read keys that they do not declare.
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

  private static void report(Map<String, ConfigValue> values, String key, String error) {
    values.computeIfAbsent(key, ConfigValue::new).addErrorMessage(error);
  }

  private static boolean isValid(Map<String, ConfigValue> values) {
    return values.values().stream().allMatch(value -> value.errorMessages().isEmpty());
  }
}
