package org.outboxconnect.storetests;

import org.outboxconnect.testing.RequiredTool;

@RequiredTool("mongod")
class MongoDbOutboxctlIT extends AnyStoreOutboxctlIT<TestStore> {
  MongoDbOutboxctlIT() {
    super(new MongoTestStore());
  }
}
