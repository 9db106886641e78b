package org.outboxconnect.diagnosis.internal.observe;

import java.util.Map;
import java.util.TreeMap;

/**
 * A column of a query whose SQL expression depends on the PostgreSQL version. The column may not
 * exist before some version, or may change its meaning in some version. A query uses the expression
 * for the highest version that is not newer than the server. A future version is therefore queried
 * like the newest known version.
 *
 * @param type the column's SQL type. A server that is too old for the column returns a NULL of this
 *     type
 * @param expressions the column's SQL expressions, each keyed by the first {@code
 *     server_version_num} that has it
 */
record GatedColumn(String alias, String type, Map<Integer, String> expressions) {

  /** Returns the column as an item of a SELECT list for this server version. */
  String on(int version) {
    Map.Entry<Integer, String> newest = new TreeMap<>(expressions).floorEntry(version);
    return (newest == null ? "NULL::" + type : newest.getValue()) + " AS " + alias;
  }
}
