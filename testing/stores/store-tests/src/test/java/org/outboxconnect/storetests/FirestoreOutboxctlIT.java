package org.outboxconnect.storetests;

import org.junit.jupiter.api.Tag;

@Tag("soak")
@NeedsFirestore
class FirestoreOutboxctlIT extends AnyStoreOutboxctlIT<TestStore> {
  FirestoreOutboxctlIT() {
    super(new FirestoreTestStore());
  }
}
