package org.outboxconnect.client.internal;

import org.outboxconnect.contract.internal.Hinted;

/**
 * A fault in the definition of table {@code inbox} that keeps the table from detecting duplicates
 * correctly.
 */
public enum InboxDefect {
  /** The table named {@code inbox} is an unrelated table of the application. */
  OTHER_TABLE(
      "lacks the column consumer or message_id, so it is not the one that the migrations create",
      "run the inbox migrations in a separate schema, and name it with Inbox.inSchema or the"
          + " builder's schema method"),

  /** The primary key is missing, on other columns, partial, invalid or deferrable. */
  NO_KEY(
      "has no valid, non-deferrable primary key on exactly (consumer, message_id), so duplicates"
          + " could be applied or first deliveries skipped",
      "drop any other primary key, delete duplicate rows, then run ALTER TABLE inbox ADD PRIMARY KEY"
          + " (consumer, message_id)"),

  /** Another index can reject a message that is not a duplicate. */
  CONFLICTING_INDEX(
      "or one of its partitions has a second unique index or constraint that is deferrable or"
          + " does not cover both consumer and message_id, so first deliveries could be skipped",
      "drop it and keep the primary key (consumer, message_id); \\d inbox in psql lists the indexes"),

  /** The table or one of its partitions is unlogged or temporary, so a crash empties it. */
  NOT_LOGGED(
      "or one of its partitions is UNLOGGED or temporary, so a crash would empty it and duplicates"
          + " would be applied",
      "run ALTER TABLE … SET LOGGED, or drop the temporary table");

  /**
   * A query that returns the name of the table's defect, or NULL if there is no defect. The query
   * locks none of the table's partitions. It accepts an additional unique index if that index
   * covers only columns that the application has added, such as a surrogate key. {@code OFFSET 0}
   * keeps the planner from merging the subquery into the outer query, so that each lookup in the
   * catalog remains an index scan.
   */
  static final String QUERY =
      """
      SELECT CASE
          WHEN (SELECT count(*) FROM pg_catalog.pg_attribute
            WHERE attrelid = 'inbox'::regclass AND attname IN ('consumer', 'message_id')) < 2 THEN 'OTHER_TABLE'
          WHEN bool_or(relation = 'inbox'::regclass AND is_key) IS NOT TRUE THEN 'NO_KEY'
          WHEN bool_or(conflicts) THEN 'CONFLICTING_INDEX'
          WHEN bool_or(persistence <> 'p') THEN 'NOT_LOGGED' END AS defect
      FROM (
        SELECT oid, (SELECT relpersistence FROM pg_catalog.pg_class WHERE oid = tables.oid)
        FROM (SELECT 'inbox'::regclass::oid UNION ALL
          SELECT inhrelid FROM pg_catalog.pg_inherits WHERE inhparent = 'inbox'::regclass) AS tables (oid)
      ) AS tables (relation, persistence)
      LEFT JOIN LATERAL (
        SELECT key_columns = 2 AND indnkeyatts = 2 AND indisunique AND indisvalid AND indimmediate
            AND indpred IS NULL AS is_key,
          NOT indimmediate OR (key_columns < 2 AND added_columns < indnkeyatts) AS conflicts
        FROM pg_catalog.pg_index, LATERAL (
          SELECT count(*) FILTER (WHERE attname IN ('consumer', 'message_id')) AS key_columns,
            count(*) FILTER (WHERE attname NOT IN ('consumer', 'message_id', 'received_at')) AS added_columns
          FROM pg_catalog.pg_attribute
          WHERE attrelid = indrelid AND attnum = ANY (indkey[0:indnkeyatts - 1])) AS columns
        WHERE indrelid = relation AND (indisunique OR indisexclusion)
        OFFSET 0) AS indexes ON true\
      """;

  /** An SQL expression that is true if the table has no defect. */
  public static final String IS_ABSENT = "(%s) IS NULL".formatted(QUERY);

  private final String problem;
  private final String remedy;

  InboxDefect(String problem, String remedy) {
    this.problem = problem;
    this.remedy = remedy;
  }

  /** The cause and the remedy. */
  public Hinted hinted() {
    return new Hinted("table inbox " + problem, remedy);
  }

  /** The cause and the remedy, to follow a colon in an error message. */
  public String explanation() {
    return hinted().message();
  }
}
