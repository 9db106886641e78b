package org.outboxconnect.connect.internal;

import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigValue;
import org.outboxconnect.contract.internal.Hinted;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Newer workers replace the validation error of a key whose value comes from a config provider,
 * because the error could reveal that value. The presets set every {@code database.*} key that way.
 */
public final class MaskedErrors {

  private static final Logger LOG = LoggerFactory.getLogger(MaskedErrors.class);
  private static final String LITERAL_KEY = "connector.class";

  private MaskedErrors() {}

  /** Logs the errors of {@code database.*} keys, and repeats their hints on a literal key. */
  public static Config explain(Config result) {
    List<ConfigValue> values = new ArrayList<>(result.configValues());
    ConfigValue literal = new ConfigValue(LITERAL_KEY);
    for (ConfigValue value : values) {
      if (value.name().startsWith("database.")) {
        for (String error : value.errorMessages()) {
          LOG.warn("Validation rejected {}: {}", value.name(), error);
          // The hints for these keys are constants, so they reveal no value.
          String problem =
              value.name()
                  + " was rejected. If this response hides the cause, see the worker's log";
          literal.addErrorMessage(new Hinted(problem, Hinted.parse(error).hint()).message());
        }
      }
    }
    if (!literal.errorMessages().isEmpty()) {
      values.add(literal);
    }
    return new Config(values);
  }
}
