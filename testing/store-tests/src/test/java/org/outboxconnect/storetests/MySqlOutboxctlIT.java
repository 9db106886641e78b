package org.outboxconnect.storetests;

import java.sql.SQLException;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.testing.RequiredTool;

@RequiredTool("mysqld")
class MySqlOutboxctlIT extends AnyStoreOutboxctlIT<JdbcStore> {
  MySqlOutboxctlIT() throws SQLException {
    super(JdbcStore.of(SqlProduct.MYSQL));
  }
}
