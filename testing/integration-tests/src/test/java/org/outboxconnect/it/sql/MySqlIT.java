package org.outboxconnect.it.sql;

import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.testing.RequiredTool;

@RequiredTool("mysqld")
class MySqlIT extends MySqlFamilyIT {
  MySqlIT() {
    super(SqlProduct.MYSQL);
  }
}
