package org.outboxconnect.document.internal;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The result of a query, which is fetched page by page. Not thread-safe. */
public interface Cursor extends AutoCloseable {

  /** The next page, which may be empty; null at the end. */
  @Nullable List<Item> nextPage();

  /** Fetches pages as they are needed. Closing the stream closes the cursor. */
  default Stream<Item> stream() {
    return Stream.<@Nullable List<Item>>generate(this::nextPage)
        .takeWhile(Objects::nonNull)
        .flatMap(page -> requireNonNull(page).stream())
        .onClose(this::close);
  }

  @Override
  default void close() {}
}
