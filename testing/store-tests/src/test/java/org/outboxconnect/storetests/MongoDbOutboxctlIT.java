package org.outboxconnect.storetests;

import org.outboxconnect.testing.RequiredTool;

@RequiredTool("mongod")
class MongoDbOutboxctlIT extends OutboxctlSuite<TestStore> {
  MongoDbOutboxctlIT() {
    super(new MongoTestStore());
  }
}
