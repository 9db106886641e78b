package org.outboxconnect.monitor.config;

import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.monitor.forecast.Limits;
import org.outboxconnect.monitor.watch.OutboxWatch;
import org.outboxconnect.monitor.watch.ServerAccess;

/**
 * One database to connect to. The monitor sees the slots of its whole server, but only the outboxes
 * of this database. Each database of a server needs its own entry.
 *
 * @param name the value of the label {@code server}; unique
 * @param access how to reach it
 * @param slots which slots to show, and which must be there
 * @param outboxes outboxes in this database
 * @param limits limits that the server cannot report through SQL, such as the size of its WAL
 *     volume
 * @param walDirectoryInterval time between two measurements of the WAL directory, which cost more
 *     than all the monitor's other queries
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
