package org.outboxconnect.firestore.internal;

import static java.util.Objects.requireNonNull;

import com.google.api.gax.rpc.ApiException;
import com.google.api.gax.rpc.StatusCode;
import com.google.cloud.firestore.DocumentSnapshot;
import com.google.cloud.firestore.Precondition;
import com.google.cloud.firestore.WriteBatch;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.outboxconnect.document.internal.EventCollection;
import org.outboxconnect.document.internal.StoredForm;
import org.outboxconnect.storeadmin.Finding;

/**
 * Stores the state that the relays of an outbox share. The state consists of the relays' leases and
 * of an entry for each parked event. A <i>lease</i> is a relay's time-limited claim to some
 * buckets, which are groups of aggregates. A <i>parked</i> event is one that a relay could not send
 * and has set aside.
 *
 * <p>One collection holds the whole state. All leases are in one document, which is called the
 * <i>marker</i> because it also marks the outbox as installed. Each other document of that
 * collection is the entry of a parked event.
 */
abstract class FirestoreState extends FirestoreCollections implements EventCollection {

  private final String name;

  FirestoreState(FirestoreStore store, String name) {
    super(
        store,
        markerOfOutbox(store.firestore(), name),
        List.of(name, name + StoredForm.COUNTERS_SUFFIX, name + StoredForm.STATE_SUFFIX));
    this.name = name;
  }

  @Override
  public List<Finding> risks() {
    return store.await(EventKeys.switchOf(store.firestore(), name).get()).exists()
        ? List.of()
        : List.of(
            new Finding(
                false,
                "sequential-keys",
                name,
                "The documents of outbox %s get increasing IDs".formatted(name),
                "Firestore can then slow down its writes",
                "upgrade all relays, and then create the document %s_counters/spread-keys with the Boolean has_plain_keys set to true"
                    .formatted(name)));
  }

  @Override
  public void create() {
    if (!exists()) {
      super.create();
      boolean hasEvents = !store.await(store.firestore().collection(name).limit(1).get()).isEmpty();
      store.await(
          EventKeys.switchOf(store.firestore(), name)
              .set(Map.<String, Object>of(EventKeys.HAS_PLAIN_KEYS, hasEvents)));
    }
  }

  @Override
  public Optional<Versioned> state() {
    return versioned(store.await(marker.get()));
  }

  private static Optional<Versioned> versioned(DocumentSnapshot state) {
    return state.get(VERSION) instanceof Number version && state.get(TEXT) instanceof String text
        ? Optional.of(new Versioned(version.longValue(), text))
        : Optional.empty();
  }

  @Override
  public List<String> entries() {
    return store.await(marker.getParent().get()).getDocuments().stream()
        .filter(entry -> !entry.getId().equals(StoredForm.STATE_KEY))
        .map(entry -> requireNonNull(entry.getString(TEXT)))
        .toList();
  }

  @Override
  public boolean swap(Versioned next, Map<String, String> entries) {
    WriteBatch batch = store.firestore().batch();
    entries.forEach((name, text) -> {
      if (text.isEmpty()) {
        batch.delete(marker.getParent().document(name));
      } else {
        batch.set(marker.getParent().document(name), Map.<String, Object>of(TEXT, text));
      }
    });
    return commitIfState(
        batch, next.version() - 1, Map.of(VERSION, next.version(), TEXT, next.text()));
  }

  /**
   * Commits the batch together with a change of the shared state, provided that the stored state
   * still has the given {@code version}. If the state has another version, this method commits
   * nothing and returns false.
   *
   * <p>The method checks for a concurrent change with a precondition on the write, instead of using
   * a transaction. A transaction would lock the marker document, and a relay that hung during the
   * transaction would keep that lock.
   */
  private boolean commitIfState(WriteBatch batch, long version, Map<String, Object> change) {
    DocumentSnapshot current = store.await(marker.get());
    if (versioned(current).filter(state -> state.version() == version).isEmpty()) {
      return false;
    }
    batch.update(marker, change, Precondition.updatedAt(requireNonNull(current.getUpdateTime())));
    return commitUnlessChanged(batch);
  }

  /** Commits the batch, and returns false if a precondition of one of its writes has failed. */
  final boolean commitUnlessChanged(WriteBatch batch) {
    try {
      store.await(batch.commit());
      return true;
    } catch (ApiException e) {
      if (Set.of(StatusCode.Code.FAILED_PRECONDITION, StatusCode.Code.ABORTED)
          .contains(e.getStatusCode().getCode())) {
        return false;
      }
      throw e;
    }
  }
}
