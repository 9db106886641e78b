package org.outboxconnect.spring.internal;

import java.util.HashSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.context.properties.BoundConfigurationProperties;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.PropertySource;

/**
 * Logs the {@code outbox.*} properties that nothing binds, which are usually typing errors. An
 * unknown property does not make the startup fail, because the application's own code may read it.
 */
public final class UnknownProperties implements SmartInitializingSingleton {

  private static final Log LOG = LogFactory.getLog(UnknownProperties.class);
  private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of("outbox");
  private static final Pattern OWN_GROUP =
      Pattern.compile(
          "outbox(listener|housekeeping|migrations|payloadstore|inbox|relay|kafkatopic|kafkaoutside).*");

  private final ConfigurableApplicationContext context;

  /** Creates the check, which reads the properties only after all singletons have been created. */
  public UnknownProperties(ConfigurableApplicationContext context) {
    this.context = context;
  }

  @Override
  public void afterSingletonsInstantiated() {
    AmbiguousFlags.warn(context.getEnvironment());
    // Instantiate the starter's @ConfigurationProperties beans. With lazy initialization, their
    // properties may not be bound yet, and would then be reported as unknown.
    for (String name : context.getBeanNamesForAnnotation(ConfigurationProperties.class)) {
      if (name.startsWith("outbox")) {
        context.getBean(name);
      }
    }
    BoundConfigurationProperties bound = BoundConfigurationProperties.get(context);
    if (bound == null) {
      return;
    }
    Set<String> known = new HashSet<>();
    bound.getAll().keySet().forEach(name -> known.add(letters(name)));
    Set<String> unknown = new TreeSet<>();
    for (ConfigurationPropertySource source :
        ConfigurationPropertySources.get(context.getEnvironment())) {
      // Among environment variables and system properties, report only names that begin like the
      // starter's own properties, as listed in OWN_GROUP. Other names, such as OUTBOX_DB_PASSWORD,
      // may be for other programs.
      boolean isEnvironment =
          source.getUnderlyingSource() instanceof PropertySource<?> raw
              && raw.getName().startsWith("system");
      if (source instanceof IterableConfigurationPropertySource names) {
        names.stream()
            .filter(name -> PREFIX.isAncestorOf(name) && !known.contains(letters(name)))
            // Ignore a property with an empty value. Spring Boot does not record it as bound, so
            // it would look unknown even if its name is correct.
            .filter(name -> !isEmpty(names, name))
            .filter(name -> !isEnvironment || OWN_GROUP.matcher(letters(name)).matches())
            .forEach(name -> unknown.add(name.toString()));
      }
    }
    if (!unknown.isEmpty()) {
      LOG.warn(
          "The starter has no properties %s, and ignores them. [Hint: check their spelling in docs/guides/spring-boot.md and spring-boot-consuming.md]"
              .formatted(unknown));
    }
  }

  private static boolean isEmpty(
      ConfigurationPropertySource source, ConfigurationPropertyName name) {
    ConfigurationProperty property = source.getConfigurationProperty(name);
    return property != null && "".equals(property.getValue());
  }

  private static String letters(ConfigurationPropertyName name) {
    return name.toString().replaceAll("[^a-z0-9]", "");
  }
}
