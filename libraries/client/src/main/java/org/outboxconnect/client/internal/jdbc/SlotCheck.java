package org.outboxconnect.client.internal.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import java.util.Arrays;
import org.outboxconnect.client.internal.Text;

/**
 * The SQL expressions that tell whether a replication slot carries a table's inserts. They read
 * only catalogs and a function, so they work where the view {@code pg_replication_slots} has been
 * revoked.
 *
 * <p>Under {@code REPEATABLE READ}, a query can see a catalog row that has since been changed or
 * deleted. The row's {@code xmax} shows that regardless of the snapshot.
 */
public final class SlotCheck {

  /** Accepts any publication of the table that has a slot of the same name. */
  public static final SlotCheck SAME_NAME = new SlotCheck("pubname", "true", "");

  /**
   * The entries of the publications that list the table by name, and not as an exception.
   * PostgreSQL has the column {@code prqual} from version 15 on, and {@code prexcept} from 19 on.
   * Older versions resolve those names in the outer query.
   */
  private static final String ENTRIES =
      """
      (SELECT NULL AS prqual, false AS prexcept) AS absent,
      LATERAL (SELECT prpubid, xmax, prqual IS NULL AS has_all_rows FROM pg_catalog.pg_publication_rel
               WHERE prrelid = %s::regclass AND NOT prexcept) AS entry\
      """;

  /** A catalog's path has the database's OID, and costs less than a scan of pg_database. */
  private static final String IS_OURS =
      "plugin = 'pgoutput' AND NOT temporary AND datoid = pg_catalog.split_part("
          + "pg_catalog.pg_relation_filepath('pg_catalog.pg_class'), '/', -2)::oid";

  /**
   * What becomes of a table's inserts, from the worst case to the best. Each condition applies to
   * one publication and its slot, and assumes that the conditions before it are false.
   */
  public enum State {
    /** Also a publication that has changed since the snapshot, or is being changed. */
    NOT_LISTED(
        "NOT (%s AND %s)".formatted(isCurrent("entry"), isCurrent("publication")),
        "no publication lists the table by name"),
    /** The publication may omit an insert. */
    FILTERED(
        "NOT (pubinsert AND has_all_rows)",
        "the table's publication omits inserts, or has a row filter"),
    /** Also a slot that is temporary, or has another database or plugin. */
    NO_SLOT(
        "(%s) IS NOT TRUE".formatted(IS_OURS),
        "this database has no pgoutput slot for the table's publication"),
    /** The slot can no longer be read. */
    LOST("wal_status = 'lost'", "PostgreSQL has invalidated the slot"),
    /** A slot that is being created, or a setup that became right after the quick check. */
    CHANGING(
        "wal_status IS NULL OR confirmed_flush_lsn IS NULL OR entry.xmax = 0 AND publication.xmax = 0",
        "the slot or the publication was still being set up"),
    /** The quick check has failed only because a change of the publication was rolled back. */
    CARRIED("true", ""),
    /** A trigger forwards each insert to a full installation. */
    ADOPTED("false", "");

    private final String condition;
    private final String reason;

    State(String condition, String reason) {
      this.condition = condition;
      this.reason = reason;
    }

    /** Whether a row must stay in the table. */
    public boolean keepsRows() {
      return !reason.isEmpty();
    }

    /** Says why a row must stay. */
    public String reason() {
      return reason;
    }
  }

  private final String slot;
  private final String isThePublication;
  private final String names;

  private SlotCheck(String slot, String isThePublication, String names) {
    this.slot = slot;
    this.isThePublication = isThePublication;
    this.names = names;
  }

  /**
   * Accepts only this slot and this publication.
   *
   * @throws IllegalArgumentException if PostgreSQL would not accept a name
   */
  public static SlotCheck of(String slot, String publication) {
    if (!slot.matches("[a-z0-9_]{1,63}")) {
      throw new IllegalArgumentException(
          "Slot [%s] is not a valid name. [Hint: give the connector's slot.name, which has at most 63 lower-case letters, digits and underscores]"
              .formatted(Text.printable(slot, 80)));
    }
    if (publication.isEmpty()
        || Text.unstorable(publication).isPresent()
        || publication.getBytes(UTF_8).length > 63) {
      throw new IllegalArgumentException(
          "Publication [%s] is not a valid name. [Hint: give the connector's publication.name, which has at most 63 bytes]"
              .formatted(Text.printable(publication, 80)));
    }
    return new SlotCheck(
        TableName.literal(slot),
        "pubname = " + TableName.literal(publication),
        "slot [%s] and publication [%s]".formatted(slot, Text.printable(publication, 80)));
  }

  /** Describes the slot and the publication that are accepted. */
  public String expected() {
    return names.isEmpty() ? "a slot and a publication of the same name" : names;
  }

  /**
   * Returns the quick check, which is part of every write. If it is true, a slot carries the
   * inserts. If it is false, {@link #state} decides. Nested arrays cost less than joins, and leave
   * the planner no worse choice.
   */
  String isCarried(TableName table) {
    return """
    EXISTS (SELECT FROM pg_catalog.pg_get_replication_slots()
      WHERE wal_status <> 'lost' AND confirmed_flush_lsn IS NOT NULL AND %s AND slot_name = ANY (ARRAY(
        SELECT %s::name FROM pg_catalog.pg_publication WHERE xmax = 0 AND pubinsert AND %s AND oid = ANY (ARRAY(
          SELECT prpubid FROM %s WHERE entry.xmax = 0 AND has_all_rows)))))\
    """
        .formatted(IS_OURS, slot, isThePublication, ENTRIES.formatted(table.literal()));
  }

  /** Returns an expression for the name of the {@link State}, after the quick check has failed. */
  String state(TableName table) {
    String cases =
        Arrays.stream(State.values())
            .map(state -> "WHEN %s THEN '%s'".formatted(state.condition, state))
            .collect(joining(" "));
    return """
    CASE WHEN EXISTS (SELECT FROM pg_catalog.pg_trigger AS forwarder
                      WHERE tgrelid = %s::regclass AND tgname = 'outbox_forward' AND %s) THEN '%s'
    ELSE coalesce((
      SELECT state FROM %s
        JOIN pg_catalog.pg_publication AS publication ON publication.oid = prpubid AND %s
        LEFT JOIN pg_catalog.pg_get_replication_slots() ON slot_name = %s,
        LATERAL (SELECT CASE %s END AS state) AS judged
      ORDER BY pg_catalog.array_position('{%s}'::text[], state) DESC LIMIT 1), '%s') END\
    """
        .formatted(
            table.literal(),
            isCurrent("forwarder"),
            State.ADOPTED,
            ENTRIES.formatted(table.literal()),
            isThePublication,
            slot,
            cases,
            Arrays.stream(State.values()).map(State::name).collect(joining(",")),
            State.NOT_LISTED);
  }

  /**
   * Returns the condition that nobody has changed a catalog row or is changing it. The sum adds the
   * epoch to the row's {@code xmax}.
   */
  private static String isCurrent(String row) {
    return """
    CASE WHEN %1$s.xmax = 0 THEN true ELSE coalesce(pg_catalog.txid_status(pg_catalog.txid_current()
      + pg_catalog.age(pg_catalog.pg_current_xact_id()::xid) - pg_catalog.age(%1$s.xmax)) = 'aborted', true) END\
    """
        .formatted(row);
  }
}
