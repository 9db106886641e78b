package org.outboxconnect.connect.internal.cdc.postgres;

import static org.outboxconnect.records.internal.row.Column.AGGREGATE_ID;
import static org.outboxconnect.records.internal.row.Column.AGGREGATE_TYPE;
import static org.outboxconnect.records.internal.row.Column.EVENT_TYPE;
import static org.outboxconnect.records.internal.row.Column.HEADERS;
import static org.outboxconnect.records.internal.row.Column.PAYLOAD;

import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.errors.ConnectException;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.postgresql.internal.replication.Standbys;
import org.outboxconnect.records.internal.header.JsonStrings;
import org.outboxconnect.smt.internal.row.CapturedRow;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Stores an invalid event in the database if the event does not fit into its quarantine record. The
 * SMT {@code OutboxGuard} turns an invalid event into a record for the quarantine topic. If that
 * record has to omit a part of the event, the SMT first calls this class, so that the complete
 * event is not lost.
 */
public final class QuarantinedEvents {

  private static final Logger LOG = LoggerFactory.getLogger(QuarantinedEvents.class);
  private static final int ATTEMPTS = 60;
  private static final Duration STANDBY_WAIT = Duration.ofSeconds(18);

  private final CdcConfig config;

  public QuarantinedEvents(CdcConfig config) {
    this.config = config;
  }

  /**
   * Stores an event. It opens its own connection, because the task's connections may have been
   * closed since the event was read.
   */
  public void keep(CapturedRow row) {
    for (int attempt = 1; ; attempt++) {
      try (CdcConnection database = CdcConnection.open(config)) {
        store(database, row);
        return;
      } catch (SQLException e) {
        if (attempt == ATTEMPTS || !Failures.isTransient(e) || !pause(1_000)) {
          throw new ConnectException(
              "Cannot store %s, which does not fit its quarantine record: SQLSTATE %s. No event is lost. [Hint: check the database and its standbys, then restart the task]"
                  .formatted(row, e.getSQLState()));
        }
      }
    }
  }

  private static boolean pause(long millis) {
    try {
      TimeUnit.MILLISECONDS.sleep(millis);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  private void store(CdcConnection database, CapturedRow row) throws SQLException {
    StringBuilder json = new StringBuilder();
    for (var column : List.of(AGGREGATE_TYPE, AGGREGATE_ID, EVENT_TYPE, PAYLOAD, HEADERS)) {
      json.append(json.isEmpty() ? '{' : ',').append('"').append(column).append("\":");
      JsonStrings.string(json, row.textIfAny(column));
    }
    String event = json.append('}').toString();
    List<String> installations =
        List.copyOf(DatabaseCheck.of(database, config).activeInstallations);
    for (int i = 0; i < installations.size(); i++) {
      if (database.oneDurably(
          installations.get(i) + ".outbox_cdc_keep_quarantined(?::text, ?::uuid, ?::jsonb, ?)",
          result -> result.getBoolean(1),
          row.tableSchema() + "." + row.tableName(),
          row.id(),
          event,
          i < installations.size() - 1)) {
        awaitStandbys(database, installations.get(i));
        return;
      }
    }
    LOG.warn(
        "The quarantine record of {} omits a column, and the publication has no outbox whose schema could store the event. [Hint: run outboxctl recover]",
        row);
  }

  private void awaitStandbys(CdcConnection database, String installation) throws SQLException {
    try {
      if (new Standbys(database.jdbc(), installation, config.slot())
          .await(STANDBY_WAIT)
          .isEmpty()) {
        return;
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    throw new SQLException("A standby has not received the event", "08006");
  }
}
