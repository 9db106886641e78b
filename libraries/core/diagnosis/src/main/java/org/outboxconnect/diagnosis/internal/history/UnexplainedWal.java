package org.outboxconnect.diagnosis.internal.history;

import java.util.Objects;
import java.util.Optional;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.Settings;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.WalDirectory;

/** Measures the WAL in the server's WAL directory that neither slots nor settings explain. */
public final class UnexplainedWal {

  private UnexplainedWal() {}

  /**
   * Returns by how many bytes the WAL directory is larger than expected. The expected size is an
   * estimate of the WAL that slots, checkpoints and {@code wal_keep_size} retain. The estimate is
   * inexact, so this method reports an excess only if the directory is more than twice as large as
   * the estimate.
   *
   * @return zero if the directory is at most twice as large as the estimate; empty if the
   *     directory's size or the settings could not be read
   */
  public static Optional<Long> bytes(ServerSample sample) {
    Optional<Settings> settings = sample.around().settings().value();
    return sample
        .around()
        .walDirectory()
        .value()
        .map(WalDirectory::bytes)
        .flatMap(found -> settings.map(known -> beyond(found, explained(sample, known))));
  }

  private static long beyond(long found, long explained) {
    return found > 2 * explained ? found - explained : 0;
  }

  private static long explained(ServerSample sample, Settings settings) {
    Lsn head = sample.position().head();
    long retained =
        sample.slots().stream()
            .map(SlotSample::keptFrom)
            .filter(Objects::nonNull)
            .mapToLong(head::minus)
            .max()
            .orElse(0);
    return retained + settings.bytes("max_wal_size") + settings.bytes("wal_keep_size");
  }
}
