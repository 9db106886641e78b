package org.outboxconnect.storetests;

import org.junit.jupiter.api.Tag;
import org.outboxconnect.storecontract.OutboxUnderTest;
import org.outboxconnect.storecontract.StoreContract;
import org.outboxconnect.testing.RequiredTool;

@Tag("ci")
@RequiredTool("mongod")
class MongoDbContractIT extends StoreContract {

  @Override
  protected String bootstrapServers() {
    return TestStore.broker().bootstrapServers();
  }

  @Override
  protected OutboxUnderTest newOutbox() {
    return new DocumentOutbox(new MongoTestStore());
  }
}
