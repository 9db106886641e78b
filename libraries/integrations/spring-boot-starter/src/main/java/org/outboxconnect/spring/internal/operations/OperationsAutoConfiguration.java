package org.outboxconnect.spring.internal.operations;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import javax.sql.DataSource;
import org.outboxconnect.client.OutboxHousekeeping;
import org.outboxconnect.spring.internal.DataSources;
import org.outboxconnect.spring.internal.HousekeepingTask;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.spring.internal.SpringInternals;
import org.outboxconnect.spring.internal.StatementHook;
import org.outboxconnect.spring.internal.Switches;
import org.outboxconnect.spring.internal.migrations.Migrations;
import org.outboxconnect.spring.internal.operations.HousekeepingScheduler.Job;
import org.outboxconnect.spring.internal.relay.ManagedRelay;
import org.outboxconnect.spring.internal.relay.RelayProperties;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;

/** Configures migrations, housekeeping and the health indicator, which all need a DataSource. */
@AutoConfiguration(
    afterName = {
      "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
      "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration"
    })
@ConditionalOnSingleCandidate(DataSource.class)
@EnableConfigurationProperties(OutboxProperties.class)
public final class OperationsAutoConfiguration {

  /**
   * Creates the bean that applies the outbox and inbox migrations, after the application's Flyway
   * has run. In the opposite order, Flyway would find a schema with tables but without a Flyway
   * history, and would refuse it.
   */
  @Bean
  @Lazy(false)
  @DependsOnDatabaseInitialization
  Migrations outboxMigrations(
      DataSource dataSource, OutboxProperties properties, ApplicationContext context) {
    Environment environment = context.getEnvironment();
    return new Migrations(dataSource, properties, RelayProperties.isEmbedded(environment), context)
        .withTopics(
            Binder.get(environment)
                .bind("outbox.kafka.topics", Bindable.listOf(String.class))
                .orElse(List.of()));
  }

  /**
   * Creates the bean that logs a reminder after the outbox was migrated. The reminder says that a
   * DBA has to run the scripts in {@code schema/admin}, which set up the roles, the publication and
   * the slot. It is never logged if the application runs the embedded relay, which needs no DBA and
   * checks its own privileges.
   */
  @Bean
  @Lazy(false)
  RelayReminder outboxRelayReminder(Migrations migrations, ConfigurableApplicationContext context) {
    boolean isDue =
        migrations.hasChangedOutbox()
            && context.getBeanNamesForType(ManagedRelay.class, true, false).length == 0;
    boolean isUsed = isDue && (listsTopics(context.getEnvironment()) || migrations.mayBeRelayed());
    return new RelayReminder(context.getBeanFactory(), isDue, isUsed);
  }

  /**
   * Verifies at startup that {@link StatementHook} works. That hook runs an action before each SQL
   * statement. The starter needs the hook only on a database other than PostgreSQL, or with a
   * routing data source. In all other cases, the check is skipped.
   */
  @Bean
  @Lazy(false)
  SmartInitializingSingleton outboxHookCheck(
      Migrations migrations, DataSource dataSource, ListableBeanFactory beans) {
    return () -> {
      if (migrations.isOtherDatabase() || DataSources.router(dataSource).isPresent()) {
        SpringInternals.ROUTER_TARGET.verify();
        StatementHook.verify(beans);
      }
    };
  }

  private static boolean listsTopics(Environment environment) {
    return Binder.get(environment).bind("outbox.kafka.topics", String[].class).isBound();
  }

  @Bean
  @Conditional(Switches.Housekeeping.class)
  HousekeepingScheduler outboxHousekeeping(
      DataSource dataSource,
      OutboxProperties properties,
      ObjectProvider<HousekeepingTask> others,
      Migrations unusedButAppliedFirst) {
    return housekeeping(dataSource, properties, others, properties.getMigrations().isOutbox());
  }

  static HousekeepingScheduler housekeeping(
      DataSource dataSource,
      OutboxProperties properties,
      ObjectProvider<HousekeepingTask> others,
      boolean cleansOutbox) {
    Duration interval = properties.getHousekeeping().getInterval();
    List<Job> jobs = new ArrayList<>();
    others.forEach(task -> jobs.add(new Job(interval, task)));
    if (cleansOutbox) {
      OutboxHousekeeping outbox =
          OutboxHousekeeping.of(dataSource)
              .table(properties.getTable())
              .retention(properties.getHousekeeping().getRetention());
      jobs.add(new Job(interval, new Task("cleanup of " + properties.getTable(), outbox::cleanUp)));
    }
    return new HousekeepingScheduler(dataSource, jobs);
  }

  private record Task(String name, Callable<Long> work) implements HousekeepingTask {
    @Override
    public void run() throws Exception {
      work.call();
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.boot.actuate.health.HealthIndicator")
  @Conditional(Switches.Health.class)
  static class Boot3Health {
    @Bean
    org.springframework.boot.actuate.health.HealthIndicator outboxHealthIndicator(
        DataSource dataSource, OutboxProperties properties, BeanFactory beans) {
      HealthCheck check = new HealthCheck(dataSource, properties, beans);
      return () -> {
        HealthCheck.Result result = check.check();
        return org.springframework.boot.actuate.health.Health.status(result.up() ? "UP" : "DOWN")
            .withDetails(result.details())
            .build();
      };
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnClass(name = "org.springframework.boot.health.contributor.HealthIndicator")
  @Conditional(Switches.Health.class)
  static class Boot4Health {
    @Bean
    org.springframework.boot.health.contributor.HealthIndicator outboxHealthIndicator(
        DataSource dataSource, OutboxProperties properties, BeanFactory beans) {
      HealthCheck check = new HealthCheck(dataSource, properties, beans);
      return () -> {
        HealthCheck.Result result = check.check();
        return org.springframework.boot.health.contributor.Health.status(
                result.up() ? "UP" : "DOWN")
            .withDetails(result.details())
            .build();
      };
    }
  }
}
