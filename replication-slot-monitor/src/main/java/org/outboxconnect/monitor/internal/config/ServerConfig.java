package org.outboxconnect.monitor.internal.config;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.forecast.Limits;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;

/**
 * The settings of one database that the monitor connects to. Through this connection, the monitor
 * sees the slots of the whole database server, but only the outboxes of this database. Each
 * database of a server therefore needs its own entry in the configuration.
 *
 * @param name the entry's unique name, which is the value of the metric label {@code server}
 * @param access the database's URL, user and password
 * @param slots which slots to monitor, and which slots must exist
 * @param outboxes outboxes in this database
 * @param limits limits that the server cannot report through SQL, such as the size of its WAL
 *     volume
 * @param walDirectoryInterval time between two measurements of the WAL directory; such a
 *     measurement costs more than all the monitor's other queries
 * @param canary the canary's settings; null to turn it off
 */
public record ServerConfig(
    String name,
    ServerAccess access,
    SlotSelection slots,
    List<OutboxWatch> outboxes,
    Limits limits,
    Duration walDirectoryInterval,
    @Nullable CanaryConfig canary) {

  /** Copies the list of outboxes. */
  public ServerConfig {
    outboxes = List.copyOf(outboxes);
  }
}
