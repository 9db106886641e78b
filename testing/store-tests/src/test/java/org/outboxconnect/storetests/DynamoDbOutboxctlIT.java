package org.outboxconnect.storetests;

import org.outboxconnect.testing.RequiredTool;

@RequiredTool("moto_server")
class DynamoDbOutboxctlIT extends AnyStoreOutboxctlIT<TestStore> {
  DynamoDbOutboxctlIT() {
    super(new DynamoDbTestStore());
  }
}
