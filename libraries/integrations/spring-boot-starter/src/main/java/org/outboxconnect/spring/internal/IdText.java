package org.outboxconnect.spring.internal;

import java.lang.reflect.Method;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * Converts an ID that the application supplies, such as an aggregate ID, into a string. The string
 * must be stable: the same in every process and in every version of the application.
 */
public final class IdText {
  private static final Set<String> WARNED = ConcurrentHashMap.newKeySet();

  private IdText() {}

  /**
   * Returns the string for an ID, and throws if the ID is null or has no stable string. {@code
   * subject} supplies the beginning of the error message.
   */
  public static String of(@Nullable Object id, Supplier<String> subject) {
    if (id == null) {
      throw new IllegalArgumentException(
          subject.get() + " is null. [Hint: use a value that is always set]");
    }
    String text = id.toString();
    // Detect the toString() that the compiler generates for a Java record. That string is not
    // stable: it contains the names of the class and its components, so a rename would change every
    // ID. If such a record has a single component, use that component as the ID. Otherwise refuse
    // the record.
    boolean generated =
        id instanceof Record && text.startsWith(id.getClass().getSimpleName() + "[");
    if (generated && id.getClass().getRecordComponents().length == 1) {
      Method value = id.getClass().getRecordComponents()[0].getAccessor();
      ReflectionUtils.makeAccessible(value);
      return of(ReflectionUtils.invokeMethod(value, id), subject);
    }
    if (generated
        || text.equals(id.getClass().getName() + "@" + Integer.toHexString(id.hashCode()))) {
      throw new IllegalArgumentException(
          "%s of type %s has no toString() of its own, so it is not a stable key. [Hint: override toString(), or use a String, a UUID or a number]"
              .formatted(subject.get(), id.getClass().getName()));
    }
    if (isGeneratedByKotlinOrLombok(id, text) && WARNED.add(id.getClass().getName())) {
      LogFactory.getLog(IdText.class)
          .warn(
              "An ID of type %1$s is written as %2$s(…), with the names of the class and its properties, so a rename would change every key. [Hint: before the first event, use its value instead, or give it a toString() that returns only that, as in `override fun toString() = value.toString()`. If events have been published, write today's text in that method, because a new key moves an aggregate to another partition]"
                  .formatted(id.getClass().getName(), id.getClass().getSimpleName()));
    }
    return text;
  }

  /**
   * Whether the string looks like the {@code toString()} that Kotlin or Lombok generates. Such a
   * string is not stable either, but this class only warns about it. The string cannot be refused,
   * because every release has accepted such strings as keys.
   */
  private static boolean isGeneratedByKotlinOrLombok(Object id, String text) {
    String opening = id.getClass().getSimpleName() + "(";
    return !(id instanceof CharSequence)
        && text.endsWith(")")
        && text.contains("=")
        && (text.startsWith(opening) || text.contains("." + opening));
  }
}
