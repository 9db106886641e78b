package org.outboxconnect.it.sql;

import org.junit.jupiter.api.Tag;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.testing.RequiredTool;

@Tag("soak")
@RequiredTool("mariadbd")
class MariaDbRelayIT extends MySqlFamilyRelayIT {
  MariaDbRelayIT() {
    super(SqlProduct.MARIADB);
  }
}
