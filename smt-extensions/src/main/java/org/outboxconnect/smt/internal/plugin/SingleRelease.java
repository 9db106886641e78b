package org.outboxconnect.smt.internal.plugin;

import java.util.Optional;
import org.apache.kafka.connect.errors.ConnectException;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.contract.internal.MixedReleases;

/**
 * Prevents a plugin from starting if its folder has jars of several releases of Outbox Connect.
 * This check has its own class instead of being part of {@link PluginVersion}. Older releases also
 * have {@link PluginVersion}, so that class could be loaded from an older jar in the folder, which
 * lacks the check.
 */
public final class SingleRelease {

  private static final Optional<Hinted> MIXED =
      MixedReleases.in(SingleRelease.class.getClassLoader());

  private SingleRelease() {}

  /**
   * Throws a {@link ConnectException} if the plugin's folder has jars of several releases. The
   * message names the releases and their jars.
   */
  public static void require() {
    if (MIXED.isPresent()) {
      throw new ConnectException(MIXED.get().message());
    }
  }
}
