package org.outboxconnect.it.sql;

import org.outboxconnect.stack.sql.SqlProduct;

class H2IT extends AnySqlDatabaseIT {
  H2IT() {
    super(SqlProduct.H2);
  }
}
