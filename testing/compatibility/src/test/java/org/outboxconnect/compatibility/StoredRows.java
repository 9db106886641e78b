package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;

/**
 * The rows of a table before the upgrade. A migration may add columns and rows, but must keep
 * these.
 */
record StoredRows(Database database, String table, String query, List<String> before) {

  /** Reads the rows that meet the condition, without the columns that the upgrade may change. */
  static StoredRows read(Database database, String table, String condition, String... changing)
      throws SQLException {
    List<String> columns =
        database.column(
            "SELECT quote_ident(attname) FROM pg_attribute WHERE attrelid = '%s'::regclass AND attnum > 0 AND NOT attisdropped AND attname <> ALL ('{%s}')"
                .formatted(table, String.join(",", changing)));
    // The start of a row identifies it in a failure message; the hash covers the rest.
    String query =
        "SELECT left(ROW(%s)::text, 60) || md5(ROW(%1$s)::text) FROM %2$s"
            .formatted(String.join(", ", columns), table);
    List<String> before = database.column(query + " WHERE " + condition);
    assertThat(before).as("rows in %s before the upgrade", table).isNotEmpty();
    return new StoredRows(database, table, query, before);
  }

  /** Reads the same columns again and returns the rows that were changed or deleted. */
  List<String> lost() throws SQLException {
    List<String> after = database.column(query);
    return before.stream().filter(row -> !after.contains(row)).map(row -> table + row).toList();
  }
}
