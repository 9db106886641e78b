package org.outboxconnect.storetests;

import org.junit.jupiter.api.Tag;
import org.outboxconnect.storecontract.OutboxUnderTest;
import org.outboxconnect.storecontract.StoreContract;

@Tag("extended")
@NeedsFirestore
class FirestoreContractIT extends StoreContract {

  @Override
  protected String bootstrapServers() {
    return TestStore.broker().bootstrapServers();
  }

  @Override
  protected OutboxUnderTest newOutbox() {
    return new DocumentOutbox(new FirestoreTestStore());
  }

  @Override
  protected int eventsBetweenFaults() {
    return 25;
  }
}
