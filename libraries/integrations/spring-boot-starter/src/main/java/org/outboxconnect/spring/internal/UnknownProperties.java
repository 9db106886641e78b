package org.outboxconnect.spring.internal;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.source.ConfigurationProperty;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.context.properties.source.ConfigurationPropertyState;
import org.springframework.boot.context.properties.source.IterableConfigurationPropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;

/**
 * Fails the start if a property is a near miss of one of the starter's keys, or gives a value to a
 * whole group of them. The check runs before any bean is created, so no migration has changed the
 * database yet.
 *
 * <p>Any other unknown {@code outbox.*} property is only logged, because the application's own code
 * may read it.
 */
public final class UnknownProperties implements BeanFactoryPostProcessor {

  private static final ConfigurationPropertyName PREFIX = ConfigurationPropertyName.of("outbox");
  private static final ConfigurationPropertyName WRONG_PREFIX =
      ConfigurationPropertyName.of("spring.outbox");
  private static final Pattern OWN_GROUP =
      Pattern.compile(
          "outbox(listener|housekeeping|migrations|payloadstore|inbox|relay|kafkatopic|kafkaoutside).*");

  private static final Pattern SWITCH = Pattern.compile("(?i)true|false|on|off|yes|no|1|0");

  private final Environment environment;

  /** Creates the check for the properties of an environment. */
  public UnknownProperties(Environment environment) {
    this.environment = environment;
  }

  @Override
  public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
    PropertyKeys keys = new PropertyKeys(beans);
    List<ConfigurationPropertySource> seen = new ArrayList<>();
    Set<String> unknown = new TreeSet<>();
    for (ConfigurationPropertySource source : ConfigurationPropertySources.get(environment)) {
      seen.add(source);
      for (ConfigurationPropertyName name : undeclared(source, keys)) {
        Optional<ConfigurationPropertyName> meant =
            keys.meantBy(name).or(() -> meantByGroup(source, name, keys));
        meant
            .filter(key -> !hasValueOf(key, source.getConfigurationProperty(name)))
            .ifPresent(key -> requireSet(key, name, seen));
        if (meant.isEmpty()
            && (PREFIX.isAncestorOf(name) || WRONG_PREFIX.isAncestorOf(name))
            && !isForAnotherProgram(source, name)) {
          unknown.add(name.toString());
        }
      }
    }
    if (!unknown.isEmpty()) {
      LogFactory.getLog(UnknownProperties.class)
          .warn(
              "The starter has no properties %s, and ignores them. [Hint: see docs/reference/spring-boot-properties.md]"
                  .formatted(unknown));
    }
  }

  private static List<ConfigurationPropertyName> undeclared(
      ConfigurationPropertySource source, PropertyKeys keys) {
    return source instanceof IterableConfigurationPropertySource names
        ? names.stream()
            .filter(PropertyKeys::resemblesOurs)
            .filter(name -> !keys.declares(name))
            .filter(name -> !isEmpty(source, name))
            .toList()
        : List.of();
  }

  /**
   * Returns the key that a value on a group belongs to. An environment variable counts only if it
   * is a switch, because one such as OUTBOX_KAFKA may hold another program's address.
   */
  private static Optional<ConfigurationPropertyName> meantByGroup(
      ConfigurationPropertySource source, ConfigurationPropertyName name, PropertyKeys keys) {
    ConfigurationProperty property = source.getConfigurationProperty(name);
    boolean isSwitch =
        property != null && SWITCH.matcher(property.getValue().toString().strip()).matches();
    return isSwitch || !(source.getUnderlyingSource() instanceof SystemEnvironmentPropertySource)
        ? keys.meantByGroup(name, isSwitch)
        : Optional.empty();
  }

  /**
   * Throws unless the right key is set in the near miss's own property source, or in one that takes
   * precedence. In that case, renaming the near miss would change nothing. This also accepts an
   * environment variable such as OUTBOX_TOPIC_PATTERN, which Spring maps to the right key.
   */
  private static void requireSet(
      ConfigurationPropertyName key,
      ConfigurationPropertyName nearMiss,
      List<ConfigurationPropertySource> sources) {
    if (sources.stream().noneMatch(source -> isSet(source, key))) {
      throw new IllegalStateException(
          "The starter has no property [%1$s], and would run without %2$s. [Hint: rename it to %2$s; if it is your application's own property, also set %2$s in the same place]"
              .formatted(nearMiss, key));
    }
  }

  /**
   * Whether the right key already has the near miss's value, as it does after {@code
   * outbox.kafka.topics=${OUTBOX_TOPICS}}.
   */
  private boolean hasValueOf(ConfigurationPropertyName key, @Nullable ConfigurationProperty miss) {
    return miss != null
        && String.valueOf(miss.getValue()).equals(environment.getProperty(key.toString()));
  }

  private static boolean isSet(ConfigurationPropertySource source, ConfigurationPropertyName key) {
    return source.getConfigurationProperty(key) != null
        || source.containsDescendantOf(key) == ConfigurationPropertyState.PRESENT;
  }

  /**
   * Whether the name is an environment variable or a system property that does not begin like the
   * starter's properties, such as OUTBOX_DB_PASSWORD.
   */
  private static boolean isForAnotherProgram(
      ConfigurationPropertySource source, ConfigurationPropertyName name) {
    return source.getUnderlyingSource() instanceof PropertySource<?> raw
        && raw.getName().startsWith("system")
        && !OWN_GROUP.matcher(PropertyKeys.letters(name)).matches();
  }

  /** Whether the value is empty, as for a group without entries in YAML. */
  private static boolean isEmpty(
      ConfigurationPropertySource source, ConfigurationPropertyName name) {
    ConfigurationProperty property = source.getConfigurationProperty(name);
    return property != null && "".equals(property.getValue());
  }
}
