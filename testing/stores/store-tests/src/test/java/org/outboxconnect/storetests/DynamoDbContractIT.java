package org.outboxconnect.storetests;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.storecontract.OutboxUnderTest;
import org.outboxconnect.storecontract.StoreContract;
import org.outboxconnect.testing.RequiredTool;

@Tag("extended")
@RequiredTool("moto_server")
@SuppressWarnings("JUnitMethodInvoked") // An override only moves a test to another tier.
class DynamoDbContractIT extends StoreContract {

  @Override
  protected String bootstrapServers() {
    return TestStore.broker().bootstrapServers();
  }

  @Override
  protected OutboxUnderTest newOutbox() {
    return new DocumentOutbox(new DynamoDbTestStore());
  }

  @Override
  protected int eventsBetweenFaults() {
    return 15;
  }

  /** The emulator needs over a minute for it. {@code PendingIndexTest} checks what a poll reads. */
  @Test
  @Tag("soak")
  @Override
  protected void
      should_poll_at_the_same_cost_with_100_times_as_many_held_events_and_release_them_in_order()
          throws Exception {
    super
        .should_poll_at_the_same_cost_with_100_times_as_many_held_events_and_release_them_in_order();
  }
}
