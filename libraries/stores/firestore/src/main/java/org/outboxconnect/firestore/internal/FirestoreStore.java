package org.outboxconnect.firestore.internal;

import com.google.cloud.firestore.CollectionReference;
import com.google.cloud.firestore.Firestore;
import com.google.cloud.firestore.WriteBatch;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.BiConsumer;
import java.util.stream.StreamSupport;
import org.outboxconnect.document.internal.Definition;
import org.outboxconnect.document.internal.DocumentDatabase;
import org.outboxconnect.document.internal.EventCollection;
import org.outboxconnect.document.internal.StoredForm;

/** Gives access to one Firestore database. Closing this store shuts down the client. */
public record FirestoreStore(Firestore firestore, Duration timeout) implements DocumentDatabase {

  <T> T await(Future<T> call) {
    return Calls.await(call, timeout);
  }

  /** Commits one change for each input, in order and in batches. */
  <T> void write(List<T> inputs, BiConsumer<WriteBatch, T> change) {
    Calls.inParts(
        inputs,
        part -> {
          WriteBatch batch = firestore.batch();
          part.forEach(input -> change.accept(batch, input));
          await(batch.commit());
        });
  }

  @Override
  public List<String> outboxCandidates() {
    // List the collections on another thread, so that the timeout applies. The SDK's listing has no
    // asynchronous form, and would retry for minutes.
    return await(
        CompletableFuture.supplyAsync(() ->
            StoredForm.outboxesAmong(
                StreamSupport.stream(firestore.listCollections().spliterator(), false)
                    .map(CollectionReference::getId))));
  }

  @Override
  public EventCollection outbox(String name) {
    return new FirestoreEvents(this, name);
  }

  @Override
  public Definition inbox() {
    return new FirestoreCollections(
        this, FirestoreCollections.markerOfInbox(firestore), List.of(StoredForm.INBOX));
  }

  @Override
  public boolean isMetered() {
    return true;
  }

  @Override
  public void close() {
    firestore.shutdownNow();
  }
}
