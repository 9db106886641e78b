package org.outboxconnect.storetests;

@NeedsFirestore
class FirestoreOutboxctlIT extends OutboxctlSuite<TestStore> {
  FirestoreOutboxctlIT() {
    super(new FirestoreTestStore());
  }
}
