package org.outboxconnect.diagnosis.internal.sample;

import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;

/**
 * What a database reports about its own outboxes and inboxes.
 *
 * <p>An outbox on PostgreSQL has one of two setups. The <i>full installation</i> includes the SQL
 * functions and all tables of Outbox Connect. The <i>one-table setup</i> has the outbox table, but
 * no SQL functions.
 *
 * @param installed whether the database has the full installation, in any version of its SQL schema
 * @param outboxes the number of rows in {@code outbox_status}, or why they were not read
 * @param deadLetters one entry for each consumer that has dead letters
 * @param elsewhere another database on the same server that seems to have an outbox, because the
 *     name of one of its slots contains "outbox". The value is null if there is no such database,
 *     or if this database has an outbox or an inbox
 * @param standaloneTables the tables that have the columns of the one-table setup
 * @param emptyPublications the publications without any table. A database with the full
 *     installation is asked for them only if it has {@code standaloneTables}
 * @param hasStandby whether a physical standby streams from the server. Only a database with {@code
 *     standaloneTables} is asked for that
 */
public record Discovery(
    boolean installed,
    Reading<Integer> outboxes,
    Reading<List<DeadLetters>> deadLetters,
    @Nullable String elsewhere,
    List<StandaloneTable> standaloneTables,
    Set<String> emptyPublications,
    boolean hasStandby) {

  /** A database without an outbox or an inbox. */
  public static final Discovery NONE =
      new Discovery(
          false,
          Reading.unknown(Reason.NOT_APPLICABLE, "the database has no outbox"),
          Reading.unknown(Reason.NOT_APPLICABLE, "the database has no inbox"),
          null);

  /** Copies the collections. */
  public Discovery {
    standaloneTables = List.copyOf(standaloneTables);
    emptyPublications = Set.copyOf(emptyPublications);
  }

  /** Creates a discovery that has no tables of a one-table setup. */
  public Discovery(
      boolean installed,
      Reading<Integer> outboxes,
      Reading<List<DeadLetters>> deadLetters,
      @Nullable String elsewhere) {
    this(installed, outboxes, deadLetters, elsewhere, List.of(), Set.of(), false);
  }

  /** A copy with these facts about a one-table setup. */
  public Discovery with(List<StandaloneTable> tables, Set<String> empty, boolean standby) {
    return new Discovery(installed, outboxes, deadLetters, elsewhere, tables, empty, standby);
  }
}
