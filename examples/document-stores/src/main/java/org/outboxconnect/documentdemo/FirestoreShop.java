package org.outboxconnect.documentdemo;

import static java.util.Objects.requireNonNull;

import com.google.api.gax.rpc.AlreadyExistsException;
import com.google.cloud.firestore.Firestore;
import com.google.cloud.firestore.FirestoreException;
import com.google.cloud.firestore.Transaction;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Future;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.demo.DocumentStore;
import org.outboxconnect.firestore.FirestoreInbox;
import org.outboxconnect.firestore.FirestoreOutbox;
import org.outboxconnect.firestore.internal.Calls;
import org.outboxconnect.firestore.internal.FirestoreProvider;
import org.outboxconnect.stack.document.FirestoreEmulator;

/** The shop in Google's emulator. */
public final class FirestoreShop implements DocumentStore {

  private final FirestoreEmulator server = FirestoreEmulator.start();
  private final Firestore firestore =
      FirestoreProvider.connect(
          DocumentStores.NAME, "(default)", FirestoreEmulator.address(server.port()));
  private final FirestoreOutbox outbox = FirestoreOutbox.of(firestore);
  private final FirestoreInbox inbox =
      FirestoreInbox.of(firestore, DocumentStores.CONSUMER, DocumentStores.RETENTION);

  @Override
  public String url() {
    return FirestoreEmulator.url(DocumentStores.NAME, server.port());
  }

  @Override
  public Map<String, String> environment() {
    return FirestoreEmulator.ENVIRONMENT;
  }

  private void create(Transaction transaction, String collection, Entry entry) {
    transaction.create(
        firestore.collection(collection).document(),
        Map.<String, Object>of(
            "event",
            entry.eventId(),
            "order",
            entry.orderId(),
            "version",
            entry.version(),
            "position",
            entry.position()));
  }

  @Override
  public void write(Entry change, OutboxEvent event) {
    awaitCommit(
        firestore.runTransaction(transaction -> {
          outbox.append(transaction, event);
          create(transaction, ORDERS, change);
          return true;
        }));
  }

  /**
   * When a listener leaves, the emulator can fail a commit that it has applied. The retry then
   * finds its event.
   */
  public static void awaitCommit(Future<?> transaction) {
    try {
      Calls.await(transaction);
    } catch (FirestoreException e) {
      if (!(e.getCause() instanceof AlreadyExistsException)) {
        throw e;
      }
    }
  }

  @Override
  public void apply(Entry effect) {
    Calls.await(
        firestore.runTransaction(transaction ->
            inbox.apply(
                transaction,
                UUID.fromString(effect.eventId()),
                () -> create(transaction, SHIPMENTS, effect))));
  }

  @Override
  public List<Entry> entries(String collection) {
    return Calls.await(firestore.collection(collection).get()).getDocuments().stream()
        .map(entry ->
            new Entry(
                requireNonNull(entry.getString("event")),
                requireNonNull(entry.getString("order")),
                requireNonNull(entry.getLong("version")),
                requireNonNull(entry.getLong("position"))))
        .toList();
  }

  @Override
  public void close() {
    firestore.shutdownNow();
    server.close();
  }
}
