package org.outboxconnect.storetests;

import java.sql.SQLException;
import org.outboxconnect.stack.sql.SqlProduct;

class SqliteOutboxctlIT extends AnyStoreOutboxctlIT<JdbcStore> {
  SqliteOutboxctlIT() throws SQLException {
    super(JdbcStore.of(SqlProduct.SQLITE));
  }
}
