package org.outboxconnect.smt.internal.plugin;

import java.util.Optional;
import org.apache.kafka.connect.errors.ConnectException;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.contract.internal.MixedReleases;

/**
 * Stops a plugin whose folder has jars of several releases. It is not part of {@link
 * PluginVersion}, which an older jar in that folder could supply.
 */
public final class SingleRelease {

  private static final Optional<Hinted> MIXED =
      MixedReleases.in(SingleRelease.class.getClassLoader());

  private SingleRelease() {}

  /** Throws a {@link ConnectException} that names the releases and their jars. */
  public static void require() {
    if (MIXED.isPresent()) {
      throw new ConnectException(MIXED.get().message());
    }
  }
}
