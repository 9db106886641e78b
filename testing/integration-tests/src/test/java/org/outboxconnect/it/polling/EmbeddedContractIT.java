package org.outboxconnect.it.polling;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.it.cdc.CdcPipeline;
import org.outboxconnect.storecontract.OutboxUnderTest;
import org.outboxconnect.storecontract.StoreContract;

/** The store contract for PostgreSQL under {@code OutboxRelay}. */
@Tag("ci")
class EmbeddedContractIT extends StoreContract {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @Override
  protected String bootstrapServers() {
    return PIPELINE.stack().broker().bootstrapServers();
  }

  @Override
  protected OutboxUnderTest newOutbox() throws SQLException {
    return new PostgresOutbox(
        PIPELINE.stack().postgres(), PostgresOutbox.embedded(bootstrapServers()));
  }
}
