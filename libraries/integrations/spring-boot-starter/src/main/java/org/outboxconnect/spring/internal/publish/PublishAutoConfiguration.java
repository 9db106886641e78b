package org.outboxconnect.spring.internal.publish;

import io.micrometer.core.instrument.MeterRegistry;
import io.r2dbc.spi.ConnectionFactory;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.outboxconnect.client.CurrentTransaction;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.client.PayloadStore;
import org.outboxconnect.spring.Outbox;
import org.outboxconnect.spring.ReactiveOutbox;
import org.outboxconnect.spring.internal.JsonCodec;
import org.outboxconnect.spring.internal.KafkaSendProperties;
import org.outboxconnect.spring.internal.MeterNames;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.spring.internal.PayloadStoreProperties;
import org.outboxconnect.spring.internal.SpringInternals;
import org.outboxconnect.spring.internal.UnknownProperties;
import org.outboxconnect.spring.internal.migrations.Migrations;
import org.outboxconnect.spring.internal.operations.RelayReminder;
import org.outboxconnect.spring.internal.relay.ManagedRelay;
import org.outboxconnect.spring.internal.relay.RelayTopics;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.jdbc.metadata.DataSourcePoolMetadataProvider;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.event.EventListenerFactory;
import org.springframework.core.env.Environment;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/** Creates {@link Outbox} for a DataSource, and {@link ReactiveOutbox} for a ConnectionFactory. */
@AutoConfiguration(
    afterName = {
      "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
          "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
      "org.springframework.boot.autoconfigure.r2dbc.R2dbcAutoConfiguration",
          "org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration"
    })
@EnableConfigurationProperties({
  OutboxProperties.class,
  PayloadStoreProperties.class,
  KafkaSendProperties.class
})
public final class PublishAutoConfiguration {

  @Bean
  static TransactionTracker outboxTransactionTracker() {
    SpringInternals.LISTENER_PHASE.verify();
    return new TransactionTracker();
  }

  @Bean
  static AsyncCalls outboxAsyncCalls() {
    return new AsyncCalls();
  }

  @Bean
  static LateAppends outboxLateAppends(ObjectProvider<Outbox> outbox) {
    return new LateAppends(outbox);
  }

  // The test kit makes the outbox accept every topic, but only when a test begins.
  @Bean
  @ConditionalOnMissingBean(type = "org.outboxconnect.test.spring.OutboxTester")
  ListedTopicsCheck outboxListedTopicsCheck(BeanFactory beans) {
    return new ListedTopicsCheck(beans);
  }

  @Bean
  OutsideSends outboxOutsideSends(
      KafkaSendProperties sends, OutboxProperties properties, BeanFactory beans) {
    Consumer<String> counter = hasMeters() ? Meters.outsideCounter(beans) : topic -> {};
    return new OutsideSends(sends.outsideTransaction(), counter, properties);
  }

  @Bean
  JsonCodec outboxJsonCodec(BeanFactory beans) {
    return JsonCodec.of(beans);
  }

  @Bean
  @ConditionalOnMissingBean
  OutboxWriter outboxWriter(
      OutboxProperties properties,
      PayloadStoreProperties limits,
      JsonCodec json,
      BeanFactory beans,
      ObjectProvider<Migrations> migrations) {
    // Make Spring create the Migrations bean before the properties are read below. That bean
    // applies the migrations, and stores the outbox table's name in the properties.
    migrations.ifAvailable(applied -> {});
    OutboxWriter.Builder writer =
        OutboxWriter.builder()
            .mode(properties.getMode())
            .table(properties.getTable())
            .topicPattern(properties.getTopicPattern())
            .lockAggregates(properties.isLockAggregates())
            .serializer(json.serializer());
    beans
        .getBeanProvider(PayloadStore.class)
        .ifAvailable(
            store -> writer.payloadStore(store, limits.thresholdBytes(), limits.maxBytes()));
    beans
        .getBeanProvider(RelayTopics.class)
        .ifAvailable(relay -> writer.explicitTopics(relay.topics().entries()));
    if (isPresent("io.micrometer.tracing.Tracer")) {
      MicrometerTraceContext.configure(writer, beans);
    }
    return writer.build();
  }

  // This bean is never lazy, because creating it sets up the checks that TransactionTracker adds to
  // each transaction. That must happen before the first transaction begins.
  @Bean
  @ConditionalOnMissingBean
  @ConditionalOnSingleCandidate(DataSource.class)
  @Lazy(false)
  Outbox outbox(
      DataSource dataSource,
      TransactionTracker tracker,
      OutboxWriter writer,
      OutsideSends outside,
      OutboxProperties properties,
      BeanFactory beans) {
    JdbcOutbox outbox =
        new JdbcOutbox(
            dataSource,
            tracker,
            new Events(writer, beans),
            new SeparateTransaction(beans.getBeanProvider(DataSourcePoolMetadataProvider.class)),
            outside,
            properties.isFlushBeforePublish(),
            onCommit(beans),
            beans.getBeanProvider(ManagedRelay.class).getIfAvailable());
    if (beans.getBeanProvider(Migrations.class).stream().anyMatch(Migrations::isOtherDatabase)) {
      outbox.guardTransactions();
    }
    return outbox;
  }

  @Bean
  EventForwarder outboxEventForwarder(BeanFactory beans, OutboxProperties properties) {
    return new EventForwarder(beans, properties);
  }

  /**
   * Creates the bean through which Kafka templates, and an application's own {@code
   * OutboxProducer}, write their records in Spring's current transaction.
   */
  @Bean
  @ConditionalOnMissingBean
  CurrentTransaction outboxCurrentTransaction(
      ObjectProvider<Outbox> outbox, KafkaSendProperties sends, OutsideSends outside) {
    if (!sends.topics().isEmpty() && !isPresent("org.springframework.kafka.core.KafkaTemplate")) {
      throw new IllegalStateException(
          "outbox.kafka.topics is set, but the application does not use Spring for Apache Kafka. [Hint: replace its KafkaProducer with an OutboxProducer on the CurrentTransaction bean, and list the topics in the relay's explicit.topics]");
    }
    return new SpringTransaction(SingletonSupplier.of(outbox::getObject)::obtain, outside);
  }

  @Bean
  static UnknownProperties outboxUnknownProperties(Environment environment) {
    return new UnknownProperties(environment);
  }

  static BiConsumer<String, String> onCommit(BeanFactory beans) {
    Optional<ManagedRelay> relay =
        Optional.ofNullable(beans.getBeanProvider(ManagedRelay.class).getIfAvailable());
    Optional<RelayReminder> reminder =
        Optional.ofNullable(beans.getBeanProvider(RelayReminder.class).getIfAvailable());
    return counter(beans)
        .andThen((aggregate, type) -> relay.ifPresent(ManagedRelay::wakeUp))
        .andThen((aggregate, type) -> reminder.ifPresent(RelayReminder::noteUse));
  }

  private static BiConsumer<String, String> counter(BeanFactory beans) {
    return hasMeters() ? Meters.counter(beans) : (aggregate, type) -> {};
  }

  private static boolean hasMeters() {
    return isPresent("io.micrometer.core.instrument.MeterRegistry");
  }

  private static boolean isPresent(String name) {
    return ClassUtils.isPresent(name, PublishAutoConfiguration.class.getClassLoader());
  }

  private static final class Meters {
    private static Consumer<String[]> counter(BeanFactory beans, String name) {
      SingletonSupplier<Optional<MeterRegistry>> registry =
          SingletonSupplier.of(
              () -> Optional.ofNullable(beans.getBeanProvider(MeterRegistry.class).getIfUnique()));
      return tags ->
          registry
              .obtain()
              .ifPresent(meters -> meters.counter(MeterNames.of(name, meters), tags).increment());
    }

    static Consumer<String> outsideCounter(BeanFactory beans) {
      Consumer<String[]> counter = counter(beans, "outbox.kafka.outside.transaction");
      return topic -> counter.accept(new String[] {"topic", topic});
    }

    static BiConsumer<String, String> counter(BeanFactory beans) {
      Consumer<String[]> counter = counter(beans, "outbox.events.committed");
      return (aggregate, type) ->
          counter.accept(new String[] {"aggregate", aggregate, "type", type});
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.r2dbc.connection.ConnectionFactoryUtils")
  static class Reactive {
    @Bean
    static R2dbcGuard outboxR2dbcGuard() {
      return new R2dbcGuard();
    }

    @Bean
    static LateListeners outboxLateListeners() {
      return new LateListeners();
    }

    @Bean
    static EventListenerFactory outboxPlainListenerFactory() {
      return new ReactiveListeners.PlainFactory();
    }

    @Bean
    static EventListenerFactory outboxTransactionalListenerFactory() {
      return new ReactiveListeners.TransactionalFactory();
    }

    @Bean
    @ConditionalOnMissingBean
    @ConditionalOnSingleCandidate(ConnectionFactory.class)
    ReactiveOutbox reactiveOutbox(
        ConnectionFactory connections,
        OutboxWriter writer,
        OutsideSends outside,
        BeanFactory beans) {
      boolean uploads = beans.getBeanProvider(PayloadStore.class).stream().findAny().isPresent();
      return new R2dbcOutbox(
          connections, new Events(writer, beans), outside, uploads, onCommit(beans));
    }
  }
}
