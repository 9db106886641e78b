package org.outboxconnect.spring.it;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.outboxconnect.spring.it.auto.AutoConfigured;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlDatabaseServer;
import org.outboxconnect.stack.sql.SqlProduct;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigurationPackages;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;

/** One server of each kind per JVM. Each starts on first use and ends with the JVM. */
public final class Servers {

  /** With {@code false} for this property, none of the starter's auto-configurations is loaded. */
  public static final String HAS_STARTER = "test.has-starter";

  private static final WorkFolder FOLDER = WorkFolder.create();
  private static final String R2DBC =
      "org.springframework.boot.autoconfigure.r2dbc.R2dbcAutoConfiguration,"
          + "org.springframework.boot.r2dbc.autoconfigure.R2dbcAutoConfiguration";

  private static PostgresServer postgres;
  private static SqlDatabaseServer mysql;
  private static KafkaBroker broker;
  private static int databases;

  private Servers() {}

  /** The server, which runs with {@code wal_level=logical}. */
  public static synchronized PostgresServer postgres() {
    if (postgres == null) {
      postgres = PostgresServer.builder().start(FOLDER);
    }
    return postgres;
  }

  /** Needs {@code @RequiredTool("mysqld")}. Each test creates a database with its own name. */
  public static synchronized SqlDatabaseServer mysql() {
    if (mysql == null) {
      mysql = SqlDatabaseServer.start(SqlProduct.MYSQL);
    }
    return mysql;
  }

  /** The broker, which does not create topics automatically. */
  public static synchronized KafkaBroker broker() {
    if (broker == null) {
      broker = KafkaBroker.start(FOLDER);
    }
    return broker;
  }

  /** The {@code spring.datasource.*} properties of a new database of {@link #mysql()}. */
  public static synchronized Map<String, Object> newMySqlDatabase() throws SQLException {
    String name = "test_" + ++databases;
    mysql().createDatabase(name);
    Map<String, Object> properties = new HashMap<>();
    properties.put("spring.datasource.url", mysql().jdbcUrl(name));
    properties.put("spring.datasource.username", SqlDatabaseServer.USER);
    properties.put("spring.datasource.password", SqlDatabaseServer.PASSWORD);
    return properties;
  }

  public static synchronized Database newDatabase() {
    String name = "test_" + ++databases;
    try {
      postgres().createDatabase(name);
    } catch (SQLException e) {
      throw new IllegalStateException("Cannot create database " + name, e);
    }
    return new Database(name);
  }

  /**
   * Starts an application, which the caller closes. Entities and repositories are found in and
   * below the package of {@code configuration}. The web server, Flyway and Liquibase are off unless
   * {@code properties} turns them on; R2DBC needs {@code spring.r2dbc.url}, and Kafka needs {@code
   * spring.kafka.bootstrap-servers}. Spring Cloud needs one of its properties.
   */
  public static ConfigurableApplicationContext start(
      Class<?> configuration, Map<String, Object> properties) {
    Map<String, Object> all = new HashMap<>();
    all.put("spring.main.web-application-type", "none");
    all.put("spring.main.banner-mode", "off");
    all.put("spring.main.register-shutdown-hook", false);
    all.put("spring.datasource.embedded-database-connection", "none");
    all.put("spring.flyway.enabled", false);
    all.put("spring.liquibase.enabled", false);
    all.put("spring.jpa.open-in-view", false);
    all.put("spring.datasource.hikari.minimum-idle", 1);
    // Never fall back to a broker that happens to run on this machine.
    all.put("spring.kafka.bootstrap-servers", "");
    all.put("server.address", "127.0.0.1");
    all.put("server.port", 0);
    all.put("logging.level.root", "warn");
    all.putAll(properties);
    List<String> excluded = new ArrayList<>();
    if (!properties.containsKey("spring.r2dbc.url")) {
      excluded.add(R2DBC);
    }
    boolean usesCloud =
        properties.keySet().stream().anyMatch(key -> key.startsWith("spring.cloud"));
    if (!usesCloud) {
      excluded.add(autoConfigurations(".*\\.(cloud|integration)\\..*"));
    }
    if (Boolean.FALSE.equals(properties.get(HAS_STARTER))) {
      excluded.add(autoConfigurations("org\\.outboxconnect\\..*"));
    }
    all.merge(
        "spring.autoconfigure.exclude",
        String.join(",", excluded),
        (own, more) -> own + "," + more);
    return new SpringApplicationBuilder(configuration, AutoConfigured.class)
        .properties(all)
        .initializers(
            // Spring Cloud Stream on the class path would change the default serializers.
            context -> {
              if (!usesCloud) {
                context
                    .getEnvironment()
                    .getPropertySources()
                    .remove("kafkaBinderDefaultProperties");
              }
            },
            context ->
                AutoConfigurationPackages.register(
                    (BeanDefinitionRegistry) context.getBeanFactory(),
                    configuration.getPackageName()))
        .run();
  }

  /** The matching names, as a value of {@code spring.autoconfigure.exclude}. */
  public static String autoConfigurations(String pattern) {
    return ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
        .filter(name -> name.matches(pattern))
        .collect(Collectors.joining(","));
  }

  /** The outbox's health as text. The indicator's interface differs between the Boot versions. */
  public static String health(ConfigurableApplicationContext app) throws Exception {
    Object indicator = app.getBean("outboxHealthIndicator");
    return indicator.getClass().getInterfaces()[0].getMethod("health").invoke(indicator).toString();
  }

  /** A database of the shared server. */
  public record Database(String name) {

    public String jdbcUrl() {
      return postgres().jdbcUrl(name);
    }

    public DataSource dataSource() {
      return postgres().dataSource(name);
    }

    /** The {@code spring.datasource.*} properties, in a new map to which the caller may add. */
    public Map<String, Object> properties() {
      Map<String, Object> properties = new HashMap<>();
      properties.put("spring.datasource.url", jdbcUrl());
      properties.put("spring.datasource.username", postgres().user());
      properties.put("spring.datasource.password", postgres().password());
      return properties;
    }
  }
}
