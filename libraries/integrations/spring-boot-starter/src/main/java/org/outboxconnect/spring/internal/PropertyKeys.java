package org.outboxconnect.spring.internal;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.outboxconnect.contract.internal.Nearest;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;

/**
 * The {@code outbox.*} keys that the properties classes of the starter and of the application
 * declare. They are read from the classes' fields, so that no bean has to be created.
 */
final class PropertyKeys {

  private static final String PREFIX = "outbox";
  private static final int MAX_DEPTH = 5;

  /**
   * Matches the likely guesses for {@code outbox.kafka.topics}. That key gets more care than the
   * others, because without it a send that is rolled back reaches Kafka.
   */
  private static final Pattern MISPLACED_TOPICS =
      Pattern.compile(
          "outbox\\.(topics|kafka\\.producer\\.topics|kafka\\.topic-?names)(\\[\\d+])?");

  private record Key(ConfigurationPropertyName name, boolean isMap, boolean isOurs) {

    /**
     * Returns how many typing errors separate a name from this key. The indexes of a list and the
     * keys of a map do not count.
     */
    int edits(ConfigurationPropertyName given) {
      int size = given.getNumberOfElements();
      while (given.isNumericIndex(size - 1)) {
        size--;
      }
      int fewest = Integer.MAX_VALUE;
      for (int elements = isMap ? 1 : size; elements <= size; elements++) {
        fewest = Math.min(fewest, distance(letters(given.chop(elements)), letters(name)));
      }
      return fewest;
    }

    /** Short keys tolerate less, because {@code outbox.node} is not a misspelt {@code mode}. */
    boolean isNear(ConfigurationPropertyName given) {
      int length = letters(name).length() - PREFIX.length();
      return edits(given) <= (length < 5 ? 0 : length < 14 ? 1 : 2);
    }
  }

  private final List<Key> keys = new ArrayList<>();

  PropertyKeys(ListableBeanFactory beans) {
    for (String bean : beans.getBeanNamesForType(Object.class, true, false)) {
      ConfigurationProperties annotation =
          beans.findAnnotationOnBean(bean, ConfigurationProperties.class, false);
      if (annotation != null && annotation.prefix().matches(PREFIX + "(\\..+)?")) {
        Optional.ofNullable(beans.getType(bean, false))
            .ifPresent(type -> add(ConfigurationPropertyName.of(annotation.prefix()), type));
      }
    }
  }

  /** Whether the name is a key of the starter or of the application, or a part of its value. */
  boolean declares(ConfigurationPropertyName name) {
    return keys.stream()
        .anyMatch(key ->
            key.name.equals(name)
                || (key.name.isAncestorOf(name) && (key.isMap || key.edits(name) == 0))
                || (!key.isOurs && key.edits(name) == 0));
  }

  /**
   * Returns the starter's key of which the name is a near miss, if there is one.
   *
   * @param name begins with {@code outbox} or with {@code spring.outbox}
   */
  Optional<ConfigurationPropertyName> meantBy(ConfigurationPropertyName name) {
    if (MISPLACED_TOPICS.matcher(name.toString()).matches()) {
      return Optional.of(ConfigurationPropertyName.of("outbox.kafka.topics"));
    } else if (!name.getElement(0, Form.UNIFORM).equals(PREFIX)) {
      ConfigurationPropertyName unprefixed = name.subName(1);
      return keys.stream()
          .filter(key -> key.isOurs && key.edits(unprefixed) == 0)
          .map(Key::name)
          .findFirst();
    }
    return keys.stream()
        .filter(key -> key.isOurs && key.isNear(name))
        .min(Comparator.comparingInt(key -> key.edits(name)))
        .map(Key::name);
  }

  /** Reduces a name to its letters and digits. */
  static String letters(ConfigurationPropertyName name) {
    return name.toString().replaceAll("[^a-z0-9]", "");
  }

  private void add(ConfigurationPropertyName group, Class<?> type) {
    boolean isOurs = type.getName().startsWith(PropertyKeys.class.getPackageName());
    for (Field field : type.getDeclaredFields()) {
      if (!Modifier.isStatic(field.getModifiers()) && !field.isSynthetic()) {
        String dashed = field.getName().replaceAll("(?=[A-Z])", "-").toLowerCase(Locale.ROOT);
        ConfigurationPropertyName name = group.append(ConfigurationPropertyName.adapt(dashed, '.'));
        Class<?> value = field.getType();
        if (!value.isEnum()
            && value.getPackageName().equals(type.getPackageName())
            && name.getNumberOfElements() < MAX_DEPTH) {
          add(name, value);
        } else {
          keys.add(new Key(name, Map.class.isAssignableFrom(value), isOurs));
        }
      }
    }
  }

  /** Counts the edits between two names. Two swapped letters are certainly a typing error. */
  private static int distance(String given, String key) {
    int edits = Nearest.distance(given, key);
    boolean isSwap =
        edits == 2
            && Arrays.equals(given.chars().sorted().toArray(), key.chars().sorted().toArray());
    return isSwap ? 0 : edits;
  }
}
