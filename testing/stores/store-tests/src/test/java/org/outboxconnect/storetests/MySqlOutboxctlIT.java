package org.outboxconnect.storetests;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.testing.RequiredTool;

@Tag("extended")
@RequiredTool("mysqld")
class MySqlOutboxctlIT extends AnyStoreOutboxctlIT<JdbcStore> {
  MySqlOutboxctlIT() throws SQLException {
    super(JdbcStore.of(SqlProduct.MYSQL));
  }
}
