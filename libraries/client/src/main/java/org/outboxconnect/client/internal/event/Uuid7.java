package org.outboxconnect.client.internal.event;

import java.security.SecureRandom;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.function.LongUnaryOperator;

/**
 * Generates UUIDs of version 7 (RFC 9562): 48 bits of Unix milliseconds, a counter of 12 bits and
 * 62 random bits. Each UUID is greater than every UUID that the same instance has generated before,
 * on any thread. If the clock stands still or steps back, the counter keeps increasing. When the
 * counter overflows, it increments the milliseconds.
 */
public final class Uuid7 {

  private static final int COUNTER_BITS = 12;
  private static final long COUNTER_MASK = (1L << COUNTER_BITS) - 1;
  // In each new millisecond, the counter starts at a random value whose top bit is zero. So at
  // least 2048 IDs fit before the counter overflows.
  private static final long FRESH_COUNTER_MASK = COUNTER_MASK >> 1;
  private static final long RANDOM_MASK = (1L << 62) - 1;
  private static final long VERSION = 7L << COUNTER_BITS;
  private static final long VARIANT = 1L << 63;

  /** The generator that all events of this process share. */
  public static final Uuid7 SHARED =
      new Uuid7(System::currentTimeMillis, new SecureRandom()::nextLong);

  private final LongSupplier clockMillis;
  private final LongSupplier random;
  // The milliseconds and the counter of the last generated ID, combined in one number.
  private final AtomicLong last = new AtomicLong();

  /** Creates a generator with its own clock and random numbers. */
  public Uuid7(LongSupplier clockMillis, LongSupplier random) {
    this.clockMillis = clockMillis;
    this.random = random;
  }

  /** Returns an ID that is greater than all earlier ones of this generator. */
  public UUID next() {
    long fresh =
        clockMillis.getAsLong() << COUNTER_BITS | (random.getAsLong() & FRESH_COUNTER_MASK);
    LongUnaryOperator advance = previous -> Math.max(previous + 1, fresh);
    long position = last.updateAndGet(advance);
    long high = (position & ~COUNTER_MASK) << 4 | VERSION | (position & COUNTER_MASK);
    return new UUID(high, VARIANT | (random.getAsLong() & RANDOM_MASK));
  }
}
