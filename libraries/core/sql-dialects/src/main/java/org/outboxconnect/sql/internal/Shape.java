package org.outboxconnect.sql.internal;

import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.outboxconnect.sql.SqlFailure;

/**
 * Compares an existing table with the {@link Definition} of the same name, to tell a table that the
 * migrations created from an unrelated table of the application.
 */
final class Shape {

  /**
   * Matches the names of numeric types. Types are compared by name instead of by JDBC type code,
   * because SQLite's driver reports every unknown type as numeric.
   */
  private static final Pattern NUMERIC = Pattern.compile("(?i)\\w*(INT|NUM|DEC|SERIAL).*");

  private Shape() {}

  /**
   * Whether the existing table may have been created by the migrations. The check is lenient,
   * because users add columns and widen types. The table must not be a view, and the columns that
   * the definition declares as numbers must be numeric. In addition, the column names must match in
   * one of two ways:
   *
   * <ul>
   *   <li>Every column of the definition exists in the table.
   *   <li>More than half of the table's columns exist in the definition.
   * </ul>
   */
  static boolean matches(Sql sql, Definition definition) throws SQLException {
    return sql.read(primary -> {
      try {
        return !isView(primary.connection(), definition.table())
            && matches(columnTypes(primary.connection(), definition.table()), definition.columns());
      } catch (SQLException e) {
        if (primary.dialect().classify(e) == SqlFailure.MISSING_TABLE) {
          // Count a missing table as a match. On H2, a table is briefly absent while another
          // migration alters it.
          return true;
        }
        throw primary.translate(e);
      }
    });
  }

  private static boolean matches(Map<String, String> types, List<String> columns) {
    int shared = 0;
    for (String column : columns) {
      String type = types.get(Definition.name(column));
      if (type != null) {
        if (Definition.isNumber(column) && !NUMERIC.matcher(type).matches()) {
          return false;
        }
        shared++;
      }
    }
    return shared == columns.size() || 2 * shared > types.size();
  }

  private static Map<String, String> columnTypes(Connection connection, Table table)
      throws SQLException {
    Map<String, String> types = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    try (Statement statement = connection.createStatement();
        ResultSet empty = statement.executeQuery("SELECT * FROM " + table + " WHERE 1 = 0")) {
      ResultSetMetaData columns = empty.getMetaData();
      for (int i = 1; i <= columns.getColumnCount(); i++) {
        types.put(columns.getColumnName(i), columns.getColumnTypeName(i));
      }
    }
    return types;
  }

  private static boolean isView(Connection connection, Table table) throws SQLException {
    DatabaseMetaData database = connection.getMetaData();
    Table stored = asStored(database, table);
    String catalog = connection.getCatalog();
    String schema = connection.getSchema();
    if (stored.schema() != null && schema == null) {
      // On MySQL, the qualifier of a table is a database, which the drivers call a catalog.
      catalog = stored.schema();
    } else if (stored.schema() != null) {
      schema = stored.schema();
    }
    try (ResultSet views =
        database.getTables(catalog, schema, stored.name(), new String[] {"VIEW"})) {
      while (views.next()) {
        // Compare the names again. getTables treats an underscore as a wildcard, so it can also
        // return views with other names.
        if (table.name().equalsIgnoreCase(views.getString("TABLE_NAME"))) {
          return true;
        }
      }
      return false;
    }
  }

  private static Table asStored(DatabaseMetaData database, Table table) throws SQLException {
    if (database.storesUpperCaseIdentifiers()) {
      return Table.parse(table.toString().toUpperCase(Locale.ROOT));
    }
    return database.storesLowerCaseIdentifiers()
        ? Table.parse(table.toString().toLowerCase(Locale.ROOT))
        : table;
  }
}
