package org.outboxconnect.contract.internal;

import java.util.Objects;
import java.util.stream.Stream;

/** Walks the chain of an exception's causes. */
public final class Causes {

  // The maximum number of exceptions to visit. The limit also stops the walk on a circular chain.
  private static final int MAX_LENGTH = 20;

  private Causes() {}

  /** The failure and its causes that have this type, the outermost first. */
  public static <T extends Throwable> Stream<T> of(Throwable failure, Class<T> type) {
    return of(failure).filter(type::isInstance).map(type::cast);
  }

  /** The failure and its causes, the outermost first. */
  public static Stream<Throwable> of(Throwable failure) {
    return Stream.iterate(failure, Objects::nonNull, Throwable::getCause).limit(MAX_LENGTH);
  }

  /** The innermost cause, or the failure itself if it has none. */
  public static Throwable root(Throwable failure) {
    return of(failure).reduce(failure, (outer, inner) -> inner);
  }
}
