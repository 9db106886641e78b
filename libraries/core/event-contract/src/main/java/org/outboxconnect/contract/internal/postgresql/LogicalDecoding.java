package org.outboxconnect.contract.internal.postgresql;

/** Parts of queries about logical decoding that mean the same on every version of PostgreSQL. */
public final class LogicalDecoding {

  /**
   * The condition that the server can have a logical slot. From PostgreSQL 19 on, the first such
   * slot turns decoding on under {@code wal_level=replica}.
   */
  public static final String IS_POSSIBLE =
      """
      (current_setting('wal_level') = 'logical'
        OR current_setting('wal_level') = 'replica' AND current_setting('server_version_num')::integer >= 190000)\
      """;

  /**
   * A subquery for the rows of {@code pg_publication_rel} with which a publication lists a table.
   * From PostgreSQL 19 on, that catalog also has the tables of {@code FOR ALL TABLES EXCEPT}. Older
   * versions lack the column {@code prexcept}, and resolve its name to {@code before_19}.
   */
  public static final String LISTED_TABLES =
      """
      (SELECT entry.* FROM (SELECT false AS prexcept) AS before_19,
        LATERAL (SELECT * FROM pg_catalog.pg_publication_rel WHERE NOT prexcept) AS entry)\
      """;

  private LogicalDecoding() {}
}
