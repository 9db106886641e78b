package org.outboxconnect.monitor.internal.metrics;

import static io.prometheus.metrics.model.snapshots.Unit.BYTES;
import static io.prometheus.metrics.model.snapshots.Unit.SECONDS;

import java.time.Duration;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Archiver;
import org.outboxconnect.diagnosis.internal.sample.OpenTransactions;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Surroundings;
import org.outboxconnect.diagnosis.internal.sample.WalDirectory;
import org.outboxconnect.diagnosis.internal.status.Look;

/** Metrics about a database server. */
final class ServerMetrics {

  static final Group<ScrapedServer> GROUP =
      new Group<ScrapedServer>(
              List.of("server"), scraped -> List.of(scraped.name()), ScrapedServer::stale)
          .lasting(
              "outbox_server_standby",
              null,
              "Whether the server is in recovery",
              scraped -> Numbers.flag(standby(scraped)))
          .counter(
              "outbox_server_wal_written_bytes_total",
              BYTES,
              "WAL written since the monitor started",
              scraped ->
                  scraped
                      .look()
                      .filter(look -> look.sample().isPostgres())
                      .map(Look::writtenBytes)
                      .orElse(null))
          .gauge(
              "outbox_server_wal_directory_bytes",
              BYTES,
              "Size of the WAL directory, recycled segments included",
              scraped ->
                  scraped.known(Surroundings::walDirectory).map(WalDirectory::bytes).orElse(null))
          .gauge(
              "outbox_server_checkpoint_age_seconds",
              SECONDS,
              "Age of the last checkpoint",
              scraped -> Numbers.seconds(scraped.known(Surroundings::checkpoint).orElse(null)))
          .gauge(
              "outbox_server_oldest_transaction_age_seconds",
              SECONDS,
              "Age of the oldest open write transaction in any database; 0 if there is none",
              scraped -> Numbers.seconds(oldest(scraped, Surroundings::writers)))
          .gauge(
              "outbox_server_oldest_prepared_transaction_age_seconds",
              SECONDS,
              "Age of the oldest prepared transaction, in any database; 0 if there is none",
              scraped -> Numbers.seconds(oldest(scraped, Surroundings::prepared)))
          .lasting(
              "outbox_server_archiver_failing",
              null,
              "Whether the archiver's last attempt failed",
              scraped ->
                  Numbers.flag(
                      scraped.known(Surroundings::archiver).map(Archiver::isFailing).orElse(null)));

  private ServerMetrics() {}

  private static @Nullable Boolean standby(ScrapedServer scraped) {
    return scraped.look().map(look -> look.sample().isStandby()).orElse(null);
  }

  private static @Nullable Duration oldest(
      ScrapedServer scraped, Function<Surroundings, Reading<OpenTransactions>> kind) {
    return scraped
        .known(kind)
        .map(open -> open.oldest() == null ? Duration.ZERO : open.oldest().age())
        .orElse(null);
  }
}
