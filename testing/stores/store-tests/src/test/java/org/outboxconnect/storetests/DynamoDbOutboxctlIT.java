package org.outboxconnect.storetests;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.testing.RequiredTool;

/**
 * The long cases are slow on the emulator. The document stores share their commands, and {@link
 * DynamoDbContractIT} checks how DynamoDB releases, discards, replays and cleans up.
 */
@Tag("extended")
@RequiredTool("moto_server")
@SuppressWarnings("JUnitMethodInvoked") // An override only moves a test to another tier.
class DynamoDbOutboxctlIT extends AnyStoreOutboxctlIT<TestStore> {
  DynamoDbOutboxctlIT() {
    super(new DynamoDbTestStore());
  }

  @Test
  @Tag("soak")
  @Override
  void should_report_retry_and_discard_parked_events_and_replay_a_discarded_one_only_by_id()
      throws Exception {
    super.should_report_retry_and_discard_parked_events_and_replay_a_discarded_one_only_by_id();
  }

  @Test
  @Tag("soak")
  @Override
  void should_replay_once_resume_cancel_and_clean_up() throws Exception {
    super.should_replay_once_resume_cancel_and_clean_up();
  }
}
