package org.outboxconnect.diagnosis.internal.observe;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample.Flags;
import org.outboxconnect.diagnosis.internal.sample.SlotSample.Holds;
import org.outboxconnect.diagnosis.internal.sample.SlotSample.Identity;
import org.outboxconnect.diagnosis.internal.sample.SlotSample.Use;
import org.outboxconnect.diagnosis.internal.sample.SlotSample.Wal;
import org.outboxconnect.diagnosis.internal.sample.WalSender;
import org.outboxconnect.diagnosis.internal.sample.WalStatus;

/** Converts one result row of the query in {@link SlotsProbe} into a {@link SlotSample}. */
final class SlotRow {

  private SlotRow() {}

  /**
   * Reads the slot in this row, or returns null if the row has no slot. On a server without slots,
   * the query returns a single such row, which holds only the server's WAL position.
   */
  static @Nullable SlotSample read(Row row) throws SQLException {
    String name = row.textOrNull("slot_name");
    return name == null
        ? null
        : new SlotSample(
            identity(name, row), use(row), holds(row), wal(row), flags(row), sender(row));
  }

  private static Identity identity(String name, Row row) throws SQLException {
    return new Identity(
        name,
        row.text("slot_type").equals("logical"),
        row.textOrNull("plugin"),
        row.textOrNull("database"),
        row.flag("in_other_database"));
  }

  private static Use use(Row row) throws SQLException {
    return new Use(row.flag("active"), row.intOrNull("active_pid"), row.ageOrNull("inactive_age"));
  }

  private static Holds holds(Row row) throws SQLException {
    return new Holds(
        row.lsnOrNull("restart"),
        row.lsnOrNull("confirmed"),
        row.numberOrNull("xmin_age"),
        row.numberOrNull("catalog_xmin_age"),
        row.numberOrNull("catalog_xmin"),
        row.numberOrNull("failover_xmin_age"),
        row.flagOrNull("failover_replayed"));
  }

  private static Wal wal(Row row) throws SQLException {
    String status = row.textOrNull("wal_status");
    return new Wal(
        status == null ? null : WalStatus.of(status),
        row.numberOrNull("safe_wal_size"),
        row.textOrNull("invalidation_reason"),
        row.flagOrNull("conflicting"));
  }

  private static Flags flags(Row row) throws SQLException {
    return new Flags(
        row.flagOrNull("two_phase"), row.flagOrNull("failover"), row.flagOrNull("synced"));
  }

  private static Reading<WalSender> sender(Row row) throws SQLException {
    if (!row.flag("active")) {
      return Reading.unknown(Reason.NOT_APPLICABLE, "the slot is inactive");
    }
    String state = row.textOrNull("state");
    // The state is null if the walsender belongs to another role and is therefore hidden, or if the
    // slot is read through SQL functions.
    if (state == null) {
      return Reading.unknown(Reason.MISSING_PRIVILEGE, "pg_read_all_stats");
    }
    return Reading.known(
        new WalSender(
            row.text("application_name"),
            state,
            row.lsnOrNull("sent"),
            row.instantOrNull("reply_micros"),
            row.ageOrNull("reply_age"),
            row.textOrNull("wait_event"),
            row.text("sync_state").matches("sync|quorum")));
  }
}
