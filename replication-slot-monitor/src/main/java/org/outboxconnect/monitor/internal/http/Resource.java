package org.outboxconnect.monitor.internal.http;

import org.jspecify.annotations.Nullable;

/** An HTTP resource. Thread-safe, and never queries a database. */
@FunctionalInterface
interface Resource {

  /**
   * Answers {@code GET} and {@code HEAD}.
   *
   * @param accept the request's {@code Accept} header; null if there is none
   */
  Response answer(@Nullable String accept);
}
