package org.outboxconnect.contract.internal.tracing;

import static java.util.Objects.requireNonNullElse;

import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * Reads the {@code otel.instrumentation.*} settings of OpenTelemetry's Java agent.
 *
 * @param global the agent's global instance of the interface {@code OpenTelemetry}
 */
record AgentSettings(ApiCopy api, Object global) {

  /**
   * The names under which the agent's instrumentation of Kafka can be configured. The first name
   * whose {@code enabled} setting is present decides whether that instrumentation is on.
   */
  private static final List<String> KAFKA = List.of("kafka-clients", "kafka-clients-0.11", "kafka");

  /** Whether the agent adds trace headers to the records of a {@code KafkaProducer}. */
  boolean propagatesThroughKafka() throws ReflectiveOperationException {
    for (String name : KAFKA) {
      Optional<Boolean> isEnabled = flag(name, "enabled");
      if (isEnabled.isPresent()) {
        return isEnabled.get() && hasProducerPropagation();
      }
    }
    return flag("common", "default-enabled").orElse(true) && hasProducerPropagation();
  }

  private boolean hasProducerPropagation() throws ReflectiveOperationException {
    return flag("kafka", "producer-propagation", "enabled").orElse(true);
  }

  private Optional<Boolean> flag(String... path) throws ReflectiveOperationException {
    try {
      return fromConfiguration(path);
    } catch (ClassNotFoundException | NoSuchMethodException olderAgent) {
      String property = "otel.instrumentation." + String.join(".", path);
      String variable = property.toUpperCase(Locale.ROOT).replaceAll("[.-]", "_");
      String value = System.getProperty(property, requireNonNullElse(System.getenv(variable), ""));
      return value.isBlank() ? Optional.empty() : Optional.of(Boolean.parseBoolean(value));
    }
  }

  /**
   * Reads a boolean through the agent's configuration API, which also covers its configuration
   * file.
   */
  private Optional<Boolean> fromConfiguration(String... path) throws ReflectiveOperationException {
    Class<?> extended = api.type("api.incubator.ExtendedOpenTelemetry");
    Class<?> section = api.type("api.incubator.config.DeclarativeConfigProperties");
    if (!extended.isInstance(global)) {
      throw new ClassNotFoundException(extended.getName());
    }
    Object found =
        extended.getMethod("getInstrumentationConfig", String.class).invoke(global, key(path[0]));
    for (int i = 1; i < path.length - 1; i++) {
      found = section.getMethod("get", String.class).invoke(found, key(path[i]));
    }
    return Optional.ofNullable(
        (Boolean)
            section
                .getMethod("getBoolean", String.class)
                .invoke(found, key(path[path.length - 1])));
  }

  private static String key(String name) {
    return name.replace('-', '_');
  }
}
