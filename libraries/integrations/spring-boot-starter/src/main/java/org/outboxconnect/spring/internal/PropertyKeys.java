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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.contract.internal.Nearest;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName.Form;

/**
 * The {@code outbox.*} keys, and those with a similar prefix, that the properties classes of the
 * starter and of the application declare. They are read from the classes' fields, so that no bean
 * has to be created.
 */
final class PropertyKeys {

  private static final String PREFIX = "outbox";
  private static final ConfigurationPropertyName TOPICS =
      ConfigurationPropertyName.of("outbox.kafka.topics");
  private static final int MAX_DEPTH = 5;

  /**
   * Matches the likely guesses for {@code outbox.kafka.topics}. That key gets more care than the
   * others, because without it a send that is rolled back reaches Kafka.
   */
  private static final Pattern MISPLACED_TOPICS =
      Pattern.compile(
          "outbox\\.(topics|kafka\\.producer\\.topics|kafka\\.topic-?names)(\\[\\d+])?");

  /** Matches the names that begin with a likely guess for the prefix, and captures their rest. */
  private static final Pattern GUESSED_PREFIX =
      Pattern.compile("(?:spring[.-]?outbox|outbox[.-]?connect)(\\..+)?");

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
      if (annotation != null
          && resemblesOurs(ConfigurationPropertyName.adapt(annotation.prefix(), '.'))) {
        Optional.ofNullable(beans.getType(bean, false))
            .ifPresent(
                type -> add(ConfigurationPropertyName.adapt(annotation.prefix(), '.'), type));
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

  /** Whether the name begins with the starter's prefix, or with something that may mean it. */
  static boolean resemblesOurs(ConfigurationPropertyName name) {
    return !name.isEmpty()
        && (letters(name).startsWith(PREFIX)
            || GUESSED_PREFIX.matcher(name.toString()).matches()
            || hasMisspeltPrefix(name));
  }

  /** A number is no typing error, because {@code outbox2} is a likely name for a second outbox. */
  private static boolean hasMisspeltPrefix(ConfigurationPropertyName name) {
    String first = name.getElement(0, Form.UNIFORM);
    return !first.equals(PREFIX) && first.matches("[a-z]+") && distance(first, PREFIX) <= 1;
  }

  /** Returns the name with the starter's prefix in place of a guessed or misspelt one. */
  private static ConfigurationPropertyName withRightPrefix(ConfigurationPropertyName name) {
    Matcher guessed = GUESSED_PREFIX.matcher(name.toString());
    if (guessed.matches()) {
      return ConfigurationPropertyName.adapt(guessed.replaceFirst(PREFIX + "$1"), '.');
    } else if (hasMisspeltPrefix(name)) {
      return ConfigurationPropertyName.of(PREFIX).append(name.subName(1));
    }
    return name;
  }

  /** Returns the starter's key of which the name is a near miss, if there is one. */
  Optional<ConfigurationPropertyName> meantBy(ConfigurationPropertyName given) {
    ConfigurationPropertyName name = withRightPrefix(given);
    if (MISPLACED_TOPICS.matcher(name.toString()).matches()) {
      return Optional.of(TOPICS);
    }
    // Under any other prefix, such as outbox-kafka, only the separators may differ.
    boolean hasPrefix = name.getElement(0, Form.UNIFORM).equals(PREFIX);
    return keys.stream()
        .filter(key -> key.isOurs && (hasPrefix ? key.isNear(name) : key.edits(name) == 0))
        .min(Comparator.comparingInt(key -> key.edits(name)))
        .map(Key::name);
  }

  /**
   * Returns the key that a value most likely belongs to, if the name is that of a whole group of
   * the starter's keys, such as {@code outbox.relay}. Spring ignores such a value.
   *
   * @param isSwitch whether the value is true or false
   */
  Optional<ConfigurationPropertyName> meantByGroup(
      ConfigurationPropertyName given, boolean isSwitch) {
    ConfigurationPropertyName name = withRightPrefix(given);
    ConfigurationPropertyName group = name.isLastElementIndexed() ? name.getParent() : name;
    ConfigurationPropertyName likely =
        group.isParentOf(TOPICS) && !isSwitch ? TOPICS : group.append("enabled");
    return keys.stream()
        .filter(key -> key.isOurs && group.getNumberOfElements() > 1 && group.isParentOf(key.name))
        .map(Key::name)
        .min(Comparator.comparing(key -> !key.equals(likely)));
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
