package org.outboxconnect.storetests;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.outboxconnect.stack.sql.SqlProduct;

@Tag("soak")
class SqliteOutboxctlIT extends AnyStoreOutboxctlIT<JdbcStore> {
  SqliteOutboxctlIT() throws SQLException {
    super(JdbcStore.of(SqlProduct.SQLITE));
  }
}
