package org.outboxconnect.spring.internal;

import java.lang.reflect.Method;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/** Converts an application's ID into a text that stays the same in every process and version. */
public final class IdText {
  private IdText() {}

  /** The subject begins the error message. */
  public static String of(@Nullable Object id, Supplier<String> subject) {
    if (id == null) {
      throw new IllegalArgumentException(
          subject.get() + " is null. [Hint: use a value that is always set]");
    }
    String text = id.toString();
    // A record's generated toString() has names in it, so a rename would change every ID.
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
    return text;
  }
}
