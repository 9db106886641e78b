package org.outboxconnect.monitor.probe;

import java.util.Map;
import java.util.TreeMap;

/**
 * A column that exists, or changes its meaning, from some PostgreSQL version on. The newest
 * definition that is not newer than the server applies, so a future version is queried like the
 * newest known one.
 *
 * @param type SQL type of the NULL that stands for it on older servers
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
