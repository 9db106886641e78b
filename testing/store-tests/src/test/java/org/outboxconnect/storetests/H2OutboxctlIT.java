package org.outboxconnect.storetests;

import java.sql.SQLException;
import org.outboxconnect.stack.sql.SqlProduct;

class H2OutboxctlIT extends AnyStoreOutboxctlIT<JdbcStore> {
  H2OutboxctlIT() throws SQLException {
    super(JdbcStore.of(SqlProduct.H2));
  }
}
