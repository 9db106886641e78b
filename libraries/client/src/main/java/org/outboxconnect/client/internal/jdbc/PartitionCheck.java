package org.outboxconnect.client.internal.jdbc;

/**
 * The SQL expression that refuses a one-table write if a slot would miss the rows of a partition.
 * Keeping the rows would not help: a crash empties an unlogged partition, and the repair cannot see
 * a detached one.
 */
public final class PartitionCheck {

  /** The error message for a table with a partition whose rows are not in the WAL. */
  public static final String UNLOGGED =
      "the outbox table has an unlogged partition, whose events no slot would carry";

  /** The error message for a write into a partition that has already left the publication. */
  public static final String DETACHED =
      "this transaction has written to a partition that is being detached from the outbox table";

  /**
   * The table and its partitions. {@code pg_partition_tree} locks each of them, so it is called
   * only in a transaction whose snapshot may lack a newer partition.
   */
  private static final String PARTS =
      """
      WITH RECURSIVE part (relid) AS (
        SELECT %1$s::regclass::oid UNION ALL
        SELECT pg_catalog.unnest(ARRAY(SELECT inhrelid FROM pg_catalog.pg_inherits WHERE inhparent = part.relid)) FROM part)
      SELECT relid FROM part UNION ALL
      SELECT relid::oid FROM pg_catalog.pg_partition_tree(%1$s::regclass)
      WHERE pg_catalog.current_setting('transaction_isolation') <> 'read committed'\
      """;

  private static final String IS_UNLOGGED =
      "NOT pg_catalog.pg_relation_is_publishable(relid) AND pg_catalog.pg_relation_filenode(relid) IS NOT NULL";

  /**
   * A snapshot that is older than a {@code DETACH PARTITION … CONCURRENTLY} still routes rows to
   * the partition, although it is no longer published. Writes to the other partitions continue. The
   * count of inserts can include earlier transactions, and a {@code DELETE} locks every partition,
   * so only both together identify a written one. The locks cost the most, and are read last.
   */
  private static final String IS_WRITTEN_AND_DETACHED =
      """
      CASE WHEN pg_catalog.pg_stat_get_xact_tuples_inserted(relid) > 0 OR NOT pg_catalog.current_setting('track_counts')::boolean
        THEN CASE WHEN pg_catalog.pg_partition_root(relid) IS DISTINCT FROM pg_catalog.pg_partition_root(%s::regclass)
          THEN EXISTS (SELECT FROM pg_catalog.pg_lock_status()
                       WHERE pid = pg_catalog.pg_backend_pid() AND relation = relid AND mode = 'RowExclusiveLock') END END\
      """;

  private PartitionCheck() {}

  /**
   * Returns an expression that raises an error as {@link OneTableSql} describes, or is true. The
   * planner removes it for a table that is not partitioned.
   *
   * <p>Evaluate it in a statement after the insert, whose locks keep the partitions logged. An
   * earlier snapshot would miss a change for which the insert has waited.
   */
  static String of(TableName table) {
    String name = table.literal();
    return """
    CASE WHEN pg_catalog.pg_partition_root(%1$s::regclass) IS NULL THEN 'true' ELSE coalesce((
      SELECT CASE WHEN %3$s THEN '%5$s' ELSE '%6$s' END FROM (%2$s) AS parts
      WHERE (%3$s OR %4$s)
        AND NOT EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgrelid = %1$s::regclass AND tgname = 'outbox_forward')
      LIMIT 1), 'true') END::boolean\
    """
        .formatted(
            name,
            PARTS.formatted(name),
            IS_UNLOGGED,
            IS_WRITTEN_AND_DETACHED.formatted(name),
            UNLOGGED,
            DETACHED);
  }
}
