package org.outboxconnect.it.sql;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.stack.EmbeddedStackExtension;
import org.outboxconnect.stack.sql.SqlProduct;
import org.outboxconnect.storecontract.HostContract;
import org.outboxconnect.storecontract.OutboxUnderTest;
import org.outboxconnect.testing.RequiredTool;

/**
 * The host contract for MariaDB under {@code PollingOutboxSource}, as {@code config render} prints
 * it.
 */
@Tag("soak")
@RequiredTool("mariadbd")
class MariaDbConnectContractIT extends HostContract {

  @RegisterExtension
  static final EmbeddedStackExtension SERVERS =
      new EmbeddedStackExtension(
          CdcPipeline.defaults().withoutPostgres().pluginJar(SqlProduct.MARIADB.driverJar()));

  @Override
  protected String bootstrapServers() {
    return SERVERS.stack().broker().bootstrapServers();
  }

  @Override
  protected OutboxUnderTest newOutbox() {
    return new SqlOutbox(SqlProduct.MARIADB, SERVERS.stack().connect().rest());
  }
}
