package org.outboxconnect.contract.internal.postgresql;

/**
 * The names on which the parts of the one-table setup agree. That setup has only an outbox table, a
 * publication and a slot.
 */
public final class OneTable {

  /** The file that restores the publication and the slot, and sends the rows that stayed. */
  public static final String REPAIR = "schema/one-table/repair.sql";

  /** The file that acknowledges the possible gaps up to the present. */
  public static final String ACKNOWLEDGE = "schema/one-table/acknowledge.sql";

  /**
   * The SQL condition for a row that <i>stayed</i>, because no slot would have carried it. The
   * writer marks such a row with a {@code published_at} in the far future.
   */
  public static final String STAYED = "published_at >= '3000-01-01 00:00:00+00'";

  private OneTable() {}
}
