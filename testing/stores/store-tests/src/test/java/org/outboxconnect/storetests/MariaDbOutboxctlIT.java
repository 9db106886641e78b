package org.outboxconnect.storetests;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.testing.RequiredTool;

@Tag("soak")
@RequiredTool("mariadbd")
class MariaDbOutboxctlIT extends AnyStoreOutboxctlIT<JdbcStore> {
  MariaDbOutboxctlIT() throws SQLException {
    super(JdbcStore.of(SqlProduct.MARIADB));
  }
}
