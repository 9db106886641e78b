package org.outboxconnect.connect.internal.cdc;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.connect.errors.ConnectException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The replication slot, and what the database records about it. */
final class Slot {

  private static final Logger LOG = LoggerFactory.getLogger(Slot.class);
  static final long POSTGRES_EPOCH_MICROS = 946_684_800_000_000L;

  /**
   * Temporary files, disk, memory, program limits and cancellation. A peek stores whole
   * transactions, so it would fail on every retry, whereas streaming stores nothing.
   */
  private static final String OVER_A_LIMIT = "53...|54...|57014";

  /** A BEGIN message of pgoutput is 'B', the commit LSN, the commit time and the transaction ID. */
  private static final String FIND_TRANSACTION =
      """
      SELECT count(*), bool_or(get_byte(data, 0) = 66 AND substr(data, 10, 12) = ?)
      FROM pg_logical_slot_peek_binary_changes(?::name, nullif(?, '')::pg_lsn, nullif(?, 0),
        'proto_version', '1', 'publication_names', quote_ident(?), 'messages', 'true')
      """;

  private record Peek(int messages, boolean found) {}

  private final CdcConnection database;
  private final Probes probes;
  private final CdcConfig config;

  Slot(CdcConnection database, Probes probes, CdcConfig config) {
    this.database = database;
    this.probes = probes;
    this.config = config;
  }

  /**
   * Moves the slot up to a stored offset, if that offset is proven to belong to this WAL history.
   * LSN, system identifier and timeline prove nothing, because a restored copy can repeat them all.
   *
   * @return the offset if it can be used to suppress duplicates, otherwise {@link Position#NONE}
   */
  Position resume(Position stored) throws SQLException {
    long confirmed = idlePosition();
    if (!stored.isFrom(config)) {
      return Position.NONE;
    }
    if (stored.commitLsn() > confirmed) {
      try {
        if (!database.whileDecoding(() -> contains(stored))) {
          reportOtherHistory(stored, confirmed);
          return Position.NONE;
        }
      } catch (SQLException e) {
        if (!String.valueOf(e.getSQLState()).matches(OVER_A_LIMIT)) {
          throw e;
        }
        LOG.warn(
            "Cannot verify the stored offset, so the events of slot [{}] after LSN {} are sent again: {}. [Hint: to avoid such duplicates, raise that limit for the connector's role]",
            config.slot(),
            CdcConnection.lsnText(confirmed),
            e.getMessage());
        return stored; // it covers only a transaction with its ID and commit time
      }
      advanceTo(stored);
    } else if (stored.isFromDebezium()
        && stored.commitLsn() > 0
        && stored.commitLsn() < confirmed) {
      // For this connector's own offsets, the database's record of confirmations shows the same.
      reportGap(
          "slot \"%s\" is at %s, beyond the stored offset %s"
              .formatted(
                  config.slot(),
                  CdcConnection.lsnText(confirmed),
                  CdcConnection.lsnText(stored.commitLsn())));
    }
    return stored;
  }

  void advanceTo(Position position) throws SQLException {
    recordConfirmation(position.commitLsn());
    database.whileDecoding(
        () ->
            database.query(
                "SELECT pg_replication_slot_advance(?::name, ?::pg_lsn)",
                row -> row.getString(1),
                config.slot(),
                CdcConnection.lsnText(position.commitLsn())));
  }

  /** Whether the slot has the transaction of a position; false if a limit prevents the proof. */
  boolean provablyHas(Position position) throws SQLException {
    try {
      return database.whileDecoding(() -> contains(position));
    } catch (SQLException e) {
      if (String.valueOf(e.getSQLState()).matches(OVER_A_LIMIT)) {
        return false;
      }
      throw e;
    }
  }

  /** The offset's transaction either ends at its commit LSN or is the next one after it. */
  private boolean contains(Position offset) throws SQLException {
    Peek before = peek(offset, CdcConnection.lsnText(offset.commitLsn()), 0);
    return before.found || peek(offset, "", before.messages + 1).found;
  }

  private Peek peek(Position offset, String upToLsn, int upToMessages) throws SQLException {
    byte[] identity =
        ByteBuffer.allocate(12)
            .putLong(offset.commitMicros() - POSTGRES_EPOCH_MICROS)
            .putInt((int) offset.transactionId())
            .array();
    return database.one(
        FIND_TRANSACTION,
        row -> new Peek(row.getInt(1), row.getBoolean(2)),
        identity,
        config.slot(),
        upToLsn,
        upToMessages,
        config.publication());
  }

  private void reportOtherHistory(Position stored, long confirmed) throws SQLException {
    String reason =
        ("the stored offset %s belongs to another WAL history than slot \"%s\" at %s, so a restore or"
                + " promotion has undone commits that were already published")
            .formatted(
                CdcConnection.lsnText(stored.commitLsn()),
                config.slot(),
                CdcConnection.lsnText(confirmed));
    reportGap(reason);
    if (config.requiresExactlyOnce()) {
      throw new ConnectException(
          ("Cannot resume exactly once: %s. [Hint: no event is lost; run outboxctl recover, or stop the connector, delete its"
                  + " offsets and resume it, which sends the events in the slot again]")
              .formatted(reason));
    }
  }

  /** The confirmed LSN. It throws while the slot is in use, because then it can still change. */
  long idlePosition() throws SQLException {
    List<Long> position =
        database.query(
            "SELECT confirmed_flush_lsn - '0/0' FROM pg_replication_slots WHERE slot_name = ?::name AND NOT active",
            row -> row.getLong(1),
            config.slot());
    if (position.isEmpty()) {
      throw new SQLException(
          "Slot [%s] is in use by another process; see active_pid in pg_replication_slots"
              .formatted(config.slot()),
          "55006");
    }
    return position.get(0);
  }

  /** The end of the WAL, the server's clock, and a hash of the publication's table names. */
  record Moment(long lsn, long micros, long publishedTables) {}

  /** A moment, and whether the slot had fallback rows to publish after it. */
  record Observation(Moment moment, boolean hasFallbackRows) {}

  /**
   * Every live event waits for this, so it takes one round trip.
   *
   * @throws InactiveException if the stream comes from another server
   */
  Observation observe() throws SQLException {
    StringBuilder sql =
        new StringBuilder(
            """
            SELECT pg_current_wal_insert_lsn() - '0/0', (extract(epoch FROM now()) * 1000000)::bigint,
              (SELECT sum(hashtext(prrelid::regclass::text)) + count(*) FROM pg_publication_rel
               WHERE prpubid = (SELECT oid FROM pg_publication WHERE pubname = ?::name))
            FROM pg_replication_slots WHERE slot_name = ?::name AND active;
            SELECT false""");
    List<String> parameters = new ArrayList<>(List.of(config.publication(), config.slot()));
    for (String home : database.homes()) {
      sql.append(" OR EXISTS (SELECT FROM " + home + ".outbox_cdc_fallback(?::text, ?::text, 1))");
      parameters.addAll(List.of(config.slot(), config.publication()));
    }
    CdcConnection.Both<Moment, Boolean> found =
        database.queryBoth(
            sql.toString(),
            row -> new Moment(row.getLong(1), row.getLong(2), row.getLong(3)),
            row -> row.getBoolean(1),
            parameters.toArray());
    if (found.first().isEmpty()) {
      throw new InactiveException(config.slot());
    }
    return new Observation(found.first().get(0), found.second().get(0));
  }

  /** The stream has ended, or is not this server's. */
  static final class InactiveException extends SQLException {
    private static final long serialVersionUID = 1;

    private InactiveException(String slot) {
      super("Slot [%s] is no longer being read".formatted(slot), "08006");
    }
  }

  /** Must precede every confirmation, or the slot looks as if something else had moved it. */
  void recordConfirmation(long lsn) throws SQLException {
    for (String home : database.homes()) {
      if (!probes.recordReads(home, lsn)) {
        database.run(
            "SELECT %s.outbox_cdc_confirm(?::text, ?::pg_lsn)".formatted(home),
            config.slot(),
            CdcConnection.lsnText(lsn));
      }
    }
  }

  void recordUndecodable() throws SQLException {
    inEachHome("outbox_cdc_undecodable(?::text)", config.slot());
  }

  private void reportGap(String reason) throws SQLException {
    inEachHome("outbox_note_gap(?::text, ?::text)", config.slot(), reason);
  }

  private void inEachHome(String call, Object... parameters) throws SQLException {
    for (String home : database.homes()) {
      database.run("SELECT " + home + "." + call, parameters);
    }
  }
}
