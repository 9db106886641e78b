package org.outboxconnect.spring.internal.producer;

import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.config.ConfigException;
import org.jspecify.annotations.Nullable;

/**
 * The settings with which one of the application's producers connects to Kafka. The name says where
 * the settings come from, such as a producer factory or a Spring Cloud Stream binder.
 */
record Connection(String name, Map<String, Object> settings) {
  static final String SERVERS = "bootstrap.servers";
  static final String COMPRESSION = "compression.type";
  static final String SIZE = "max.request.size";
  static final int DEFAULT_SIZE = 1 << 20;

  Set<String> servers() {
    Stream<?> servers =
        ConfigDef.parseType(SERVERS, settings.get(SERVERS), ConfigDef.Type.LIST)
                instanceof List<?> list
            ? list.stream()
            : Stream.empty();
    return servers
        .flatMap(server -> Stream.of(server.toString().toLowerCase(Locale.ROOT).split(",", -1)))
        .map(server -> server.strip().replaceFirst(".*://", "").replace("127.0.0.1:", "localhost:"))
        .filter(server -> !server.isEmpty())
        .collect(Collectors.toSet());
  }

  boolean sharesBrokerWith(Connection other) {
    return !Collections.disjoint(servers(), other.servers());
  }

  /**
   * Returns the TLS and SASL settings.
   *
   * <p>The relay connects to Kafka with the settings of one of the application's producers, and
   * {@link ReplacedProducer} chooses that producer. Among producers that use the same brokers, it
   * prefers the one with the most TLS and SASL settings. That producer is the most likely to have
   * every setting that the brokers require.
   */
  Map<String, String> security() {
    Map<String, String> security = new HashMap<>();
    settings.forEach((key, value) -> {
      if (key.matches("(security|ssl|sasl)\\..*") && value != null) {
        security.put(key, value.toString());
      }
    });
    // Blank out the class name of the SSL engine factory, so that it does not affect comparisons.
    // Spring Boot and the starter use different factory classes for the same SSL bundle.
    security.replace("ssl.engine.factory.class", "");
    security.remove("security.protocol", "PLAINTEXT");
    return security;
  }

  String codec() {
    return Objects.toString(settings.get(COMPRESSION), "none");
  }

  int maxRequestBytes() {
    return bytes(settings.get(SIZE));
  }

  /**
   * Parses a {@code max.request.size}. It returns Kafka's default if the value is not set, or is
   * not an integer. A producer with such an invalid value cannot send, and reports the error
   * itself.
   */
  static int bytes(@Nullable Object size) {
    try {
      return ConfigDef.parseType(SIZE, size, ConfigDef.Type.INT) instanceof Integer bytes
          ? bytes
          : DEFAULT_SIZE;
    } catch (ConfigException reportedByItsProducer) {
      return DEFAULT_SIZE;
    }
  }

  /** Returns the name and the brokers, and omits the other settings, which may contain secrets. */
  @Override
  public String toString() {
    return "[%s] with the brokers %s".formatted(name, servers());
  }
}
