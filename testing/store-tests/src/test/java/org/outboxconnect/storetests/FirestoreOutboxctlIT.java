package org.outboxconnect.storetests;

@NeedsFirestore
class FirestoreOutboxctlIT extends AnyStoreOutboxctlIT<TestStore> {
  FirestoreOutboxctlIT() {
    super(new FirestoreTestStore());
  }
}
