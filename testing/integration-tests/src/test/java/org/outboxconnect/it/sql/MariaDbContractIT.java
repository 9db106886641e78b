package org.outboxconnect.it.sql;

import org.junit.jupiter.api.Tag;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storecontract.OutboxUnderTest;
import org.outboxconnect.storecontract.StoreContract;
import org.outboxconnect.testing.RequiredTool;

/** The store contract for MariaDB under {@code OutboxRelay}. */
@Tag("extended")
@RequiredTool("mariadbd")
class MariaDbContractIT extends StoreContract {

  @Override
  protected String bootstrapServers() {
    return TestDatabase.broker().bootstrapServers();
  }

  @Override
  protected OutboxUnderTest newOutbox() {
    return new SqlOutbox(SqlProduct.MARIADB, null);
  }
}
