package org.outboxconnect.storetests;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.api.gax.rpc.AlreadyExistsException;
import com.google.cloud.firestore.DocumentReference;
import com.google.cloud.firestore.FieldValue;
import com.google.cloud.firestore.Firestore;
import com.google.cloud.firestore.FirestoreException;
import com.google.cloud.firestore.Transaction;
import com.google.cloud.firestore.TransactionOptions;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.document.internal.EventCollection;
import org.outboxconnect.documentdemo.FirestoreShop;
import org.outboxconnect.firestore.FirestoreInbox;
import org.outboxconnect.firestore.FirestoreOutbox;
import org.outboxconnect.firestore.internal.Calls;
import org.outboxconnect.firestore.internal.EventKeys;
import org.outboxconnect.firestore.internal.FirestoreProvider;
import org.outboxconnect.firestore.internal.FirestoreStore;
import org.outboxconnect.stack.document.FirestoreEmulator;
import org.springframework.kafka.listener.MessageListener;

final class FirestoreTestStore extends TestStore {

  private static final FirestoreEmulator SERVER = FirestoreEmulator.start();

  final Firestore firestore =
      FirestoreProvider.connect(name, "(default)", FirestoreEmulator.address(SERVER.port()));
  final FirestoreOutbox writer = FirestoreOutbox.of(firestore);

  @Override
  String product() {
    return "firestore";
  }

  @Override
  int port() {
    return SERVER.port();
  }

  @Override
  String url(int port) {
    return FirestoreEmulator.url(name, port);
  }

  @Override
  Open begin(List<OutboxEvent> events) throws Exception {
    return hold(transaction -> writer.appendAll(transaction, events));
  }

  private Open hold(Consumer<Transaction> work) throws Exception {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    CompletableFuture<Boolean> ends = new CompletableFuture<>();
    Future<Boolean> result =
        firestore.runTransaction(
            transaction -> {
              work.accept(transaction);
              done.complete(true);
              if (!ends.get()) {
                throw new IllegalStateException("rolled back");
              }
              return true;
            },
            TransactionOptions.createReadWriteOptionsBuilder()
                .setExecutor(task -> new Thread(task).start())
                .build());
    done.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    return commits -> {
      ends.complete(commits);
      if (commits) {
        FirestoreShop.awaitCommit(result);
      } else {
        assertThatThrownBy(result::get).hasMessageContaining("rolled back");
      }
    };
  }

  /** The emulator resolves conflicts by lock timeouts. */
  private <T> T run(Transaction.Function<T> work) {
    return Calls.await(
        firestore.runTransaction(
            work,
            TransactionOptions.createReadWriteOptionsBuilder().setNumberOfAttempts(20).build()));
  }

  /** The emulator can fail a commit that it has applied. The retry then finds its events. */
  @Override
  public void write(List<OutboxEvent> events) {
    AtomicInteger attempts = new AtomicInteger();
    try {
      run(transaction -> {
        attempts.incrementAndGet();
        writer.appendAll(transaction, events);
        return true;
      });
    } catch (FirestoreException failure) {
      if (attempts.get() == 1 || !(failure.getCause() instanceof AlreadyExistsException)) {
        throw failure;
      }
    }
  }

  @Override
  InboxOutcome consume(String consumer, UUID id, OutboxEvent effect) {
    return run(transaction ->
        FirestoreInbox.of(firestore, consumer, TestStore.INBOX_RETENTION)
            .apply(transaction, id, () -> writer.append(transaction, effect)));
  }

  @Override
  void insert(Map<String, Object> fields, boolean isValidated) {
    Map<String, Object> document = new HashMap<>(fields);
    document.replaceAll(
        (field, value) -> value instanceof Instant time ? Calls.timestamp(time) : value);
    Calls.await(
        firestore
            .collection("outbox")
            .document(String.valueOf(document.remove("id")))
            .create(document));
  }

  @Override
  EventCollection events() {
    return new FirestoreStore(firestore, PATIENCE).outbox("outbox");
  }

  @Override
  MessageListener<String, byte[]> guideListener() {
    return GuideSamples.consumeFirestore(firestore);
  }

  @Override
  long shipments() {
    return Calls.await(firestore.collection("shipments").get()).size();
  }

  @Override
  Set<String> fieldsOf(OutboxEvent event) {
    return Calls.await(
            firestore.collection("outbox").document(EventKeys.of(event.id().toString())).get())
        .getData()
        .keySet();
  }

  /** A transaction locks what it has read. */
  @Override
  AutoCloseable blockMarking() throws Exception {
    DocumentReference first =
        Calls.await(firestore.collection("outbox").get()).getDocuments().get(0).getReference();
    Open lock = hold(transaction -> Calls.await(transaction.get(first)));
    return () -> lock.end(false);
  }

  @Override
  void clearLeases() {
    Calls.await(
        firestore
            .document("outbox_state/state")
            .update("text", "", "version", FieldValue.increment(1)));
  }

  @Override
  public void close() {
    super.close();
    firestore.shutdownNow();
  }
}
