package org.outboxconnect.storetests;

import java.sql.SQLException;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.testing.RequiredTool;

@RequiredTool("mariadbd")
class MariaDbOutboxctlIT extends AnyStoreOutboxctlIT<JdbcStore> {
  MariaDbOutboxctlIT() throws SQLException {
    super(JdbcStore.of(SqlProduct.MARIADB));
  }
}
