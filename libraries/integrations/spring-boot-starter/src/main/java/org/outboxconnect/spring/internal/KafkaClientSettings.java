package org.outboxconnect.spring.internal;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;
import org.springframework.util.unit.DataSize;

/**
 * Translates {@code spring.kafka.*} and Spring Boot's connection details into client settings. It
 * does not use Boot's own {@code KafkaProperties}, because that class needs Spring Kafka, and its
 * package differs between Boot 3 and 4.
 */
public final class KafkaClientSettings {

  private static final List<String> CONNECTION_DETAILS =
      List.of(
          "org.springframework.boot.autoconfigure.kafka.KafkaConnectionDetails",
          "org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails");

  private static final Map<String, String> TEXTS =
      Map.ofEntries(
          Map.entry("client-id", "client.id"),
          Map.entry("compression-type", "compression.type"),
          Map.entry("auto-offset-reset", "auto.offset.reset"),
          Map.entry("max-poll-records", "max.poll.records"),
          Map.entry("security.protocol", "security.protocol"),
          Map.entry("ssl.protocol", "ssl.protocol"),
          Map.entry("ssl.key-password", "ssl.key.password"),
          Map.entry("ssl.key-store-certificate-chain", "ssl.keystore.certificate.chain"),
          Map.entry("ssl.key-store-key", "ssl.keystore.key"),
          Map.entry("ssl.key-store-password", "ssl.keystore.password"),
          Map.entry("ssl.key-store-type", "ssl.keystore.type"),
          Map.entry("ssl.trust-store-certificates", "ssl.truststore.certificates"),
          Map.entry("ssl.trust-store-password", "ssl.truststore.password"),
          Map.entry("ssl.trust-store-type", "ssl.truststore.type"));
  private static final Map<String, String> FILES =
      Map.of(
          "ssl.key-store-location", "ssl.keystore.location",
          "ssl.trust-store-location", "ssl.truststore.location");
  private static final Map<String, String> DURATIONS =
      Map.of(
          "fetch-max-wait", "fetch.max.wait.ms",
          "heartbeat-interval", "heartbeat.interval.ms",
          "max-poll-interval", "max.poll.interval.ms");

  private final ApplicationContext context;
  private final Binder binder;
  private final Map<String, Object> settings = new HashMap<>();

  private KafkaClientSettings(ApplicationContext context) {
    this.context = context;
    this.binder = Binder.get(context.getEnvironment());
  }

  public static Map<String, Object> of(ApplicationContext context) {
    return of(context, "consumer", "getConsumer");
  }

  /** The settings that the application's own producers would have. */
  public static Map<String, Object> ofProducer(ApplicationContext context) {
    return of(context, "producer", "getProducer");
  }

  private static Map<String, Object> of(ApplicationContext context, String client, String getter) {
    KafkaClientSettings reader = new KafkaClientSettings(context);
    reader.settings.put("bootstrap.servers", "localhost:9092");
    reader.read("spring.kafka.");
    reader.read("spring.kafka." + client + ".");
    CONNECTION_DETAILS.forEach(name -> reader.readConnectionDetails(name, getter));
    return reader.settings;
  }

  private void read(String prefix) {
    binder
        .bind(prefix + "bootstrap-servers", Bindable.listOf(String.class))
        .ifBound(this::useServers);
    TEXTS.forEach((name, key) -> copy(prefix + name, String.class, key, text -> text));
    FILES.forEach((name, key) -> copy(prefix + name, String.class, key, this::path));
    DURATIONS.forEach(
        (name, key) -> copy(prefix + name, Duration.class, key, time -> "" + time.toMillis()));
    copy(prefix + "fetch-min-size", DataSize.class, "fetch.min.bytes", size -> "" + size.toBytes());
    copy(
        prefix + "isolation-level",
        String.class,
        "isolation.level",
        level -> level.toLowerCase(Locale.ROOT).replace('-', '_'));
    binder
        .bind(prefix + "ssl.bundle", String.class)
        .ifBound(name -> useBundle(context.getBean(SslBundles.class).getBundle(name)));
    binder
        .bind(prefix + "properties", Bindable.mapOf(String.class, String.class))
        .ifBound(settings::putAll);
  }

  private <T> void copy(String property, Class<T> type, String key, Function<T, String> format) {
    binder.bind(property, type).ifBound(value -> settings.put(key, format.apply(value)));
  }

  private String path(String location) {
    try {
      return context.getResource(location).getFile().getAbsolutePath();
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Kafka SSL store [%s] is not a file. [Hint: use spring.kafka.ssl.bundle for a store inside a jar]"
              .formatted(location),
          e);
    }
  }

  private void useServers(List<?> servers) {
    settings.put("bootstrap.servers", StringUtils.collectionToCommaDelimitedString(servers));
  }

  private void useBundle(SslBundle bundle) {
    settings.put("ssl.engine.factory.class", BundleSslEngineFactory.class);
    settings.put(BundleSslEngineFactory.BUNDLE, bundle);
  }

  private void readConnectionDetails(String className, String getter) {
    if (!ClassUtils.isPresent(className, context.getClassLoader())) {
      return;
    }
    Class<?> type = ClassUtils.resolveClassName(className, context.getClassLoader());
    Object details = context.getBeanProvider(type).getIfAvailable();
    if (details == null) {
      return;
    }
    Method getClient = ClassUtils.getMethod(type, getter);
    Object client = ReflectionUtils.invokeMethod(getClient, details);
    Function<String, @Nullable Object> get =
        name ->
            ReflectionUtils.invokeMethod(
                ClassUtils.getMethod(getClient.getReturnType(), name), client);
    if (get.apply("getBootstrapServers") instanceof List<?> servers) {
      useServers(servers);
    }
    if (get.apply("getSslBundle") instanceof SslBundle bundle) {
      useBundle(bundle);
    }
    if (get.apply("getSecurityProtocol") instanceof String protocol && !protocol.isEmpty()) {
      settings.put("security.protocol", protocol);
    }
  }
}
