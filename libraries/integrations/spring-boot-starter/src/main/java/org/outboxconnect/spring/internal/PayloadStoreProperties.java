package org.outboxconnect.spring.internal;

import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.util.unit.DataSize;

/**
 * Limits for the application's {@code PayloadStore} bean.
 *
 * @param threshold Payloads above this size are stored and published by reference. So is a payload
 *     that is too large for the outbox, even if you set a higher threshold.
 * @param maxSize Largest payload that is stored or fetched. A larger one fails the publish, and is
 *     dead-lettered by listeners.
 */
@ConfigurationProperties("outbox.payload-store")
public record PayloadStoreProperties(
    @DefaultValue("900000B") DataSize threshold, @DefaultValue("64MB") DataSize maxSize) {

  /**
   * Rejects a negative threshold, and a maximum size that is below one byte or too large for a byte
   * array.
   */
  public PayloadStoreProperties {
    if (threshold.isNegative() || maxSize.toBytes() < 1 || maxSize.toGigabytes() >= 2) {
      throw new IllegalArgumentException(
          "outbox.payload-store has threshold %s and max-size %s. [Hint: use a threshold of at least 0, and a max-size between 1B and 2047MB]"
              .formatted(threshold, maxSize));
    }
  }

  /** The threshold in bytes. */
  public int thresholdBytes() {
    return (int) Math.min(threshold.toBytes(), Integer.MAX_VALUE);
  }

  /** The size limit in bytes. */
  public int maxBytes() {
    return (int) maxSize.toBytes();
  }
}
