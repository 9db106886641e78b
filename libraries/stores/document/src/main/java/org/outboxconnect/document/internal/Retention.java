package org.outboxconnect.document.internal;

import java.time.Duration;
import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Determines how long published events are kept. The application can store a retention period in
 * the outbox's metadata, and the relay's URL can specify a period too. The longer of the two
 * applies. Thread-safe.
 */
public final class Retention {
  private static final Duration DEFAULT = Duration.ofDays(7);
  private static final long REFRESH_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final EventCollection outbox;
  private final Address address;
  private Duration current = DEFAULT;
  private long nextReadNanos = System.nanoTime();

  Retention(EventCollection outbox, Address address) {
    this.outbox = outbox;
    this.address = address;
  }

  /**
   * Stores the application's retention, or removes the stored value if {@code retention} is null.
   * It writes only if the value has changed.
   */
  public static void store(EventCollection outbox, @Nullable Duration retention) {
    String value = retention == null ? "" : retention.toString();
    if (!Metadata.RETENTION.read(outbox).orElse("").equals(value)) {
      Metadata.RETENTION.write(outbox, value);
    }
  }

  synchronized Duration current() {
    if (System.nanoTime() - nextReadNanos >= 0) {
      current =
          Stream.concat(
                  Metadata.RETENTION.read(outbox).map(Duration::parse).stream(),
                  Stream.ofNullable(address.retention()))
              .max(Comparator.naturalOrder())
              .orElse(DEFAULT);
      nextReadNanos = System.nanoTime() + REFRESH_NANOS;
    }
    return current;
  }
}
