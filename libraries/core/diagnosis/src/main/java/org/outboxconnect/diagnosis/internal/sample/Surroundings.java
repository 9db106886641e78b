package org.outboxconnect.diagnosis.internal.sample;

import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * A server's state apart from its slots. Each part is read separately, so one failure does not
 * affect the others.
 *
 * @param identity the values that identify the server
 * @param settings the server's settings
 * @param checkpoint the age of the last checkpoint, by the server's clock
 * @param writers the open transactions that have a transaction ID
 * @param prepared the transactions that are prepared for a two-phase commit
 * @param statistics each slot's decoding statistics
 * @param archiver the WAL archiver's statistics
 * @param walDirectory the size of the server's WAL
 * @param lacksStandbys whether commits are blocked because too few synchronous standbys confirm
 *     them
 * @param taskConnections the names of the connections that show a {@link TaskRole}
 */
public record Surroundings(
    Reading<ServerIdentity> identity,
    Reading<Settings> settings,
    Reading<Duration> checkpoint,
    Reading<OpenTransactions> writers,
    Reading<OpenTransactions> prepared,
    Reading<Map<String, SlotStatistics>> statistics,
    Reading<Archiver> archiver,
    Reading<WalDirectory> walDirectory,
    Reading<Boolean> lacksStandbys,
    Reading<List<String>> taskConnections) {

  /** The server's settings; empty settings if they could not be read. */
  public Settings knownSettings() {
    return settings.value().orElseGet(() -> new Settings(Map.of()));
  }
}
