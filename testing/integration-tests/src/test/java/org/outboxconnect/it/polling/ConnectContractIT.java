package org.outboxconnect.it.polling;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.storecontract.HostContract;
import org.outboxconnect.storecontract.OutboxUnderTest;

/** The host contract for PostgreSQL under {@code PollingOutboxSource}. */
@Tag("extended")
class ConnectContractIT extends HostContract {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @Override
  protected String bootstrapServers() {
    return PIPELINE.stack().broker().bootstrapServers();
  }

  @Override
  protected OutboxUnderTest newOutbox() throws SQLException {
    return new PostgresOutbox(PIPELINE.stack().postgres(), PostgresOutbox.connect(PIPELINE));
  }
}
