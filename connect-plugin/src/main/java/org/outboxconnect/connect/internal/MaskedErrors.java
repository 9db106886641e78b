package org.outboxconnect.connect.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.Config;
import org.apache.kafka.common.config.ConfigValue;
import org.outboxconnect.contract.internal.Hinted;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps validation errors visible although the Connect worker masks them. If a key's value comes
 * from a config provider, newer workers replace the key's validation error with a generic text,
 * because the error could reveal that value. The connector configurations that this project ships
 * take every {@code database.*} value from a config provider.
 */
public final class MaskedErrors {

  private static final Logger LOG = LoggerFactory.getLogger(MaskedErrors.class);
  private static final String LITERAL_KEY = "connector.class";

  private static final Pattern REFERENCE = Pattern.compile("\\$\\{([\\w.-]+):.+}");

  private MaskedErrors() {}

  /**
   * Logs the errors of {@code database.*} keys, and also reports the advice in those errors under
   * the key {@code connector.class}. The value of that key does not come from a config provider, so
   * the worker does not mask its errors.
   */
  public static Config explain(Config result, Map<String, String> settings) {
    List<ConfigValue> values = new ArrayList<>(result.configValues());
    values.replaceAll(value -> withMissingProvider(value, settings));
    ConfigValue literal = new ConfigValue(LITERAL_KEY);
    for (ConfigValue value : values) {
      if (value.name().startsWith("database.")) {
        for (String error : value.errorMessages()) {
          LOG.warn("Validation rejected {}: {}", value.name(), error);
          // Repeat only the error's hint, which is its advice on how to fix the problem. That is
          // safe, because the hints for these keys never contain a configured value.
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

  /**
   * Explains the error of a key whose value is still a reference to a config provider. If the
   * worker cannot resolve a reference, it passes the reference's text to the connector, and that
   * text then fails validation.
   */
  private static ConfigValue withMissingProvider(ConfigValue value, Map<String, String> settings) {
    Matcher reference = REFERENCE.matcher(String.valueOf(settings.get(value.name())));
    if (value.errorMessages().isEmpty() || !reference.matches()) {
      return value;
    }
    String problem = "The worker has not replaced the reference in %s".formatted(value.name());
    String hint =
        "add the config provider [%s] to the worker's config.providers, as in worker.properties, and check that it has the value"
            .formatted(reference.group(1));
    ConfigValue explained = new ConfigValue(value.name());
    explained.addErrorMessage(new Hinted(problem, hint).message());
    return explained;
  }
}
