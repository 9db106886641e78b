package org.outboxconnect.storetests;

import org.junit.jupiter.api.Tag;
import org.outboxconnect.testing.RequiredTool;

@Tag("extended")
@RequiredTool("mongod")
class MongoDbOutboxctlIT extends AnyStoreOutboxctlIT<TestStore> {
  MongoDbOutboxctlIT() {
    super(new MongoTestStore());
  }
}
