package org.outboxconnect.it.sql;

import org.junit.jupiter.api.Tag;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.testing.RequiredTool;

@Tag("extended")
@RequiredTool("mysqld")
class MySqlIT extends MySqlFamilyIT {
  MySqlIT() {
    super(SqlProduct.MYSQL);
  }
}
