package org.outboxconnect.spring.internal.operations;

import io.r2dbc.spi.ConnectionFactory;
import javax.sql.DataSource;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.spring.internal.HousekeepingTask;
import org.outboxconnect.spring.internal.OutboxProperties;
import org.outboxconnect.spring.internal.Switches;
import org.outboxconnect.spring.internal.migrations.Migrations;
import org.outboxconnect.spring.internal.migrations.PrivateDatabase;
import org.outboxconnect.spring.internal.relay.RelayProperties;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Conditional;
import org.springframework.context.annotation.Lazy;
import org.springframework.core.env.Environment;
import org.springframework.util.StringUtils;

/**
 * Configures migrations and housekeeping for an application that uses R2DBC and has no DataSource.
 */
@AutoConfiguration(
    afterName = {
      "org.springframework.boot.autoconfigure.jdbc.DataSourceAutoConfiguration",
      "org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration",
      "org.springframework.boot.autoconfigure.r2dbc.R2dbcAutoConfiguration",
      "org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration"
    })
@ConditionalOnClass(name = "org.springframework.r2dbc.connection.ConnectionFactoryUtils")
@ConditionalOnSingleCandidate(ConnectionFactory.class)
@ConditionalOnMissingBean(DataSource.class)
@EnableConfigurationProperties(OutboxProperties.class)
public final class ReactiveOperationsAutoConfiguration {

  /**
   * Creates the bean that applies the outbox and inbox migrations, after the application's Flyway
   * has run. If our migrations ran first, Flyway would find a schema that has tables but no Flyway
   * history, and would refuse to migrate that schema.
   */
  @Bean
  @Lazy(false)
  @DependsOnDatabaseInitialization
  @Nullable Migrations outboxMigrations(OutboxProperties properties, ApplicationContext context) {
    PrivateDatabase database = PrivateDatabase.of(context).orElse(null);
    if (database == null) {
      withoutConnection(properties);
      return null;
    }
    Migrations migrations =
        new Migrations(
            database.dataSource(),
            properties,
            RelayProperties.isEmbedded(context.getEnvironment()),
            context);
    // Unless outbox.migrations.schema is set, the migrations only create a missing installation,
    // and never upgrade an existing one. Without that setting, the application also starts if the
    // migrations fail. The application's own migration tool may manage the installation, and the
    // application may have to start without its database.
    return properties.getMigrations().getSchema() == null ? migrations.unrequested() : migrations;
  }

  private static void withoutConnection(OutboxProperties properties) {
    Log log = LogFactory.getLog(ReactiveOperationsAutoConfiguration.class);
    if (properties.getMigrations().getSchema() != null && !properties.namesTable()) {
      log.warn(
          "outbox.migrations.schema has no effect, because nothing can look for an existing outbox. [Hint: unless it is on the search path, set outbox.table=SCHEMA.outbox]");
    }
    if (properties.getMigrations().isEnabled()) {
      log.warn(
          "The outbox is neither installed nor cleaned up, because no JDBC URL of PostgreSQL follows from the R2DBC settings. [Hint: if Boot builds the ConnectionFactory, set outbox.jdbc-url; or run outboxctl install and outboxctl cleanup yourself, and set outbox.migrations.enabled=false]");
    }
  }

  @Bean
  @Conditional(Switches.Housekeeping.class)
  @Nullable HousekeepingScheduler outboxHousekeeping(
      OutboxProperties properties,
      ObjectProvider<HousekeepingTask> others,
      ObjectProvider<Migrations> migrations,
      ApplicationContext context) {
    // Create the Migrations bean first, because it locates the outbox table and stores the table's
    // name in the properties.
    migrations.ifAvailable(applied -> {});
    PrivateDatabase database = PrivateDatabase.of(context).orElse(null);
    if (database == null) {
      return null;
    }
    boolean cleansOutbox = cleansOutbox(properties, context.getEnvironment());
    return OperationsAutoConfiguration.housekeeping(
        database.dataSource(), properties, others, cleansOutbox);
  }

  /**
   * Whether housekeeping deletes old events from the outbox. An R2DBC application has to request
   * this by setting {@code outbox.housekeeping.retention}. Deleting is not the default, because an
   * application may rely on its old events to publish them again.
   */
  private static boolean cleansOutbox(OutboxProperties properties, Environment environment) {
    if (!properties.getMigrations().isOutbox()) {
      return false;
    }
    if (StringUtils.hasText(environment.getProperty("outbox.housekeeping.retention"))) {
      return true;
    }
    LogFactory.getLog(ReactiveOperationsAutoConfiguration.class)
        .warn(
            "This service does not mark or delete published events, or create partitions, because it has no DataSource and sets no retention. [Hint: set outbox.housekeeping.retention, such as 7d, unless outboxctl cleanup or another job does that]");
    return false;
  }
}
