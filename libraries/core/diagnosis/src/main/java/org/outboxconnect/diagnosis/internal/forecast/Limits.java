package org.outboxconnect.diagnosis.internal.forecast;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The limits on a slot that PostgreSQL cannot report, and that therefore have to be configured.
 *
 * @param walVolumeBytes size of the volume that holds the WAL; null if unknown
 * @param providerIdle how long a slot may be without a consumer before the cloud provider removes
 *     it; null if the provider never does
 */
public record Limits(@Nullable Long walVolumeBytes, @Nullable Duration providerIdle) {

  /** No known limits. */
  public static final Limits UNKNOWN = new Limits(null, null);
}
