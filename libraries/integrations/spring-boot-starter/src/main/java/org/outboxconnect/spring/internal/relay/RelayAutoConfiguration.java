package org.outboxconnect.spring.internal.relay;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.apache.kafka.common.config.ConfigDef;
import org.outboxconnect.contract.internal.ExplicitTopics;
import org.outboxconnect.contract.internal.Limits;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.spring.internal.KafkaClientSettings;
import org.outboxconnect.spring.internal.KafkaSendProperties;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.spring.internal.Switches;
import org.outboxconnect.spring.internal.migrations.Migrations;
import org.outboxconnect.spring.internal.migrations.PrivateDatabase;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.core.type.AnnotatedTypeMetadata;
import org.springframework.util.ClassUtils;

/**
 * Configures the embedded relay, which runs inside the application if {@code outbox.relay.enabled}
 * is true.
 */
@AutoConfiguration
@EnableConfigurationProperties({
  OutboxProperties.class,
  RelayProperties.class,
  KafkaSendProperties.class
})
public final class RelayAutoConfiguration {

  private static final String SIZE = "max.request.size";
  private static final Map<String, String> DERIVED =
      Map.of("table", "outbox.table", "topic.pattern", "outbox.topic-pattern");

  @Bean
  @Lazy(false)
  @Conditional(RunsRelay.class)
  ManagedRelay outboxRelay(
      OutboxProperties outbox, RelayProperties properties, ApplicationContext context) {
    Supplier<OutboxRelay.Builder> builders = () -> builder(outbox, properties, context);
    return new ManagedRelay(
        () -> connect(builders.get(), properties, context).start(),
        () ->
            Optional.ofNullable(context.getBeanProvider(DataSource.class).getIfUnique())
                .filter(primary -> properties.tenants())
                .map(primary ->
                    new TenantRelays(
                        primary, tenant -> builders.get().dataSource(tenant).start())));
  }

  @Bean
  @Conditional(RunsRelay.class)
  RelayTopics outboxRelayTopics(
      KafkaSendProperties sends, RelayProperties relay, ApplicationContext context) {
    return RelayTopics.derive(sends, relay, context);
  }

  @Bean(ShutdownOrder.NAME)
  @Lazy(false)
  ShutdownOrder outboxShutdownOrder(ConfigurableApplicationContext context) {
    return new ShutdownOrder(context);
  }

  static final class RunsRelay implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      Environment properties = context.getEnvironment();
      return RelayProperties.isEmbedded(properties)
          && Switches.isOn(properties, "outbox.kafka.enabled", true);
    }
  }

  private static OutboxRelay.Builder builder(
      OutboxProperties outbox, RelayProperties properties, ApplicationContext context) {
    // Make Spring create the Migrations bean before the properties are read below. That bean
    // locates the outbox table, and stores the table's name in the properties.
    context.getBeanProvider(Migrations.class).ifAvailable(applied -> {});
    OutboxRelay.Builder builder =
        OutboxRelay.builder()
            .drainTimeout(properties.drainTimeout())
            .setting("table", outbox.quotedTable())
            .setting("topic.pattern", outbox.getTopicPattern());
    addKafka(builder, properties, context);
    properties
        .properties()
        .forEach((key, value) -> {
          if (DERIVED.containsKey(key)) {
            throw new IllegalStateException(
                "outbox.relay.properties cannot set %s, because the writer must agree. [Hint: set %s]"
                    .formatted(key, DERIVED.get(key)));
          }
          builder.setting(key, value);
        });

    builder.setting(ExplicitTopics.KEY, context.getBean(RelayTopics.class).topics().toString());
    Optional.ofNullable(properties.instanceName()).ifPresent(builder::instanceName);
    if (ClassUtils.isPresent(
        "io.micrometer.core.instrument.MeterRegistry", context.getClassLoader())) {
      RelayMetrics.addTo(builder, context);
    }
    return builder;
  }

  private static void addKafka(
      OutboxRelay.Builder builder, RelayProperties properties, ApplicationContext context) {
    Map<String, Object> configured = KafkaClientSettings.ofProducer(context);
    RelayConnection producer =
        context.getBeanProvider(RelayConnection.class).getIfAvailable(() -> () -> configured);
    Supplier<Map<String, Object>> current =
        () -> {
          Map<String, Object> settings = new HashMap<>(producer.settings());
          settings.putAll(properties.kafka());
          return settings;
        };
    builder.changingKafka(current);
    if (ConfigDef.parseType(SIZE, current.get().get(SIZE), ConfigDef.Type.INT)
            instanceof Integer size
        && size > Limits.RECORD_BYTES
        && !context.getBean(KafkaSendProperties.class).topics().isEmpty()) {
      builder.setting("payload.max.bytes", size.toString());
    }
  }

  private static OutboxRelay.Builder connect(
      OutboxRelay.Builder builder, RelayProperties properties, ApplicationContext context) {
    String url = properties.url();
    DataSource dataSource = context.getBeanProvider(DataSource.class).getIfUnique();
    if (url != null && (properties.username() != null || url.startsWith("mongodb"))) {
      builder.url(url, properties.username(), properties.password());
    } else if (url != null) {
      Environment environment = context.getEnvironment();
      String password =
          properties.password() == null
              ? environment.getProperty("spring.datasource.password")
              : properties.password();
      builder.url(url, environment.getProperty("spring.datasource.username"), password);
    } else if (dataSource != null) {
      builder.dataSource(dataSource);
    } else {
      PrivateDatabase database =
          PrivateDatabase.of(context)
              .orElseThrow(() ->
                  new IllegalStateException(
                      "outbox.relay.enabled is true, but the application has no primary DataSource, and no JDBC URL follows from its R2DBC settings. [Hint: set outbox.relay.url, username and password]"));
      builder.url(database.url(), database.user(), database.password());
    }
    return builder;
  }
}
