package org.outboxconnect.it.sql;

import org.outboxconnect.stack.sql.SqlProduct;

class SqliteIT extends AnySqlDatabaseIT {
  SqliteIT() {
    super(SqlProduct.SQLITE);
  }
}
