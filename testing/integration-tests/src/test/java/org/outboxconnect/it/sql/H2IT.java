package org.outboxconnect.it.sql;

import org.junit.jupiter.api.Tag;
import org.outboxconnect.stack.sql.SqlProduct;

@Tag("extended")
class H2IT extends AnySqlDatabaseIT {
  H2IT() {
    super(SqlProduct.H2);
  }
}
