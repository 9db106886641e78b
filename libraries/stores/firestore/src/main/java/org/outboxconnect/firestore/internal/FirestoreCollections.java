package org.outboxconnect.firestore.internal;

import com.google.cloud.firestore.DocumentReference;
import com.google.cloud.firestore.DocumentSnapshot;
import com.google.cloud.firestore.FieldPath;
import com.google.cloud.firestore.Firestore;
import com.google.cloud.firestore.WriteBatch;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.outboxconnect.document.internal.Definition;
import org.outboxconnect.document.internal.Failure;
import org.outboxconnect.document.internal.StoredForm;

/**
 * The collections of an outbox or inbox. A document called the <i>marker</i> shows that these
 * collections are installed. This class does not create the indexes and the time-to-live (TTL)
 * policy, because they are managed through a separate API of Firestore. {@link #script} returns the
 * commands that create them.
 */
public class FirestoreCollections implements Definition {

  static final String VERSION = "version";
  static final String TEXT = "text";

  private static final int SAMPLE = 100;

  private static final String EXPIRY =
      """
      gcloud firestore fields ttls update expires_at --collection-group=%1$s --project='%3$s' --database='%2$s' --enable-ttl
      gcloud firestore indexes fields update '*' --collection-group=%1$s --project='%3$s' --database='%2$s' --disable-indexes
      """;

  private static final String INDEXES =
      """
      gcloud firestore indexes composite create --collection-group=%1$s --project='%3$s' --database='%2$s' \\
        --field-config=field-path=pending,order=ascending --field-config=field-path=sequence,order=ascending
      gcloud firestore indexes composite create --collection-group=%1$s --project='%3$s' --database='%2$s' \\
        --field-config=field-path=pending,order=ascending --field-config=field-path=created_at,order=descending
      gcloud firestore indexes composite create --collection-group=%1$s --project='%3$s' --database='%2$s' \\
        --field-config=field-path=pending,order=ascending --field-config=field-path=created_at,order=ascending
      """;

  final FirestoreStore store;
  final DocumentReference marker;
  private final List<String> names;

  FirestoreCollections(FirestoreStore store, DocumentReference marker, List<String> names) {
    this.store = store;
    this.marker = marker;
    this.names = names;
  }

  /**
   * The document that marks an outbox as installed. The same document holds the state that the
   * outbox's relays share.
   */
  public static DocumentReference markerOfOutbox(Firestore firestore, String name) {
    return firestore.collection(name + StoredForm.STATE_SUFFIX).document(StoredForm.STATE_KEY);
  }

  /**
   * The document that marks the inbox as installed. It is in the same collection as the consumers'
   * inbox entries, but no entry can have the same ID.
   */
  public static DocumentReference markerOfInbox(Firestore firestore) {
    return firestore.collection(StoredForm.INBOX).document("outbox-connect");
  }

  @Override
  public boolean exists() {
    return isMarker(store.await(marker.get()));
  }

  private static boolean isMarker(DocumentSnapshot document) {
    return document.get(VERSION) instanceof Number && document.get(TEXT) instanceof String;
  }

  @Override
  public void requireOurs() {
    boolean isInstalled = exists();
    // Check that a sample of each collection's documents belongs to Outbox Connect. Requiring empty
    // collections would not work, because a writer may have stored events before the installation.
    for (String name : names) {
      if (!store
          .await(store.firestore().collection(name).limit(SAMPLE).get())
          .getDocuments()
          .stream()
          .allMatch(document -> isOurs(document, isInstalled))) {
        throw Failure.foreign(name);
      }
    }
  }

  private boolean isOurs(DocumentSnapshot document, boolean isInstalled) {
    String collection = document.getReference().getParent().getId();
    if (document.getReference().equals(marker)) {
      return isMarker(document);
    } else if (collection.equals(StoredForm.INBOX)) {
      return EventKeys.withoutHash(document.getId()).matches(StoredForm.INBOX_KEY_FORM);
    } else if (collection.endsWith(StoredForm.COUNTERS_SUFFIX)) {
      return document.get(StoredForm.LAST) instanceof Number
          || document.contains(EventKeys.HAS_PLAIN_KEYS);
    } else if (collection.endsWith(StoredForm.STATE_SUFFIX)) {
      return document.get(TEXT) instanceof String text
          && Map.of(TEXT, text).equals(document.getData());
    }
    // The document is in the collection of events. Before the installation, the document counts as
    // our event only if it has all of the following fields. After the installation, one of the
    // fields is enough, because an installed outbox can contain invalid events that lack the other
    // fields.
    Stream<String> fields =
        Stream.of(StoredForm.AGGREGATE_ID, StoredForm.SEQUENCE, StoredForm.PAYLOAD);
    return isInstalled ? fields.anyMatch(document::contains) : fields.allMatch(document::contains);
  }

  @Override
  public void create() {
    Map<String, Object> fields = new HashMap<>(Map.of(VERSION, 0, TEXT, ""));
    if (names.equals(List.of(StoredForm.INBOX))) {
      // Consumers of an earlier release store plain keys in a new inbox too.
      fields.put(EventKeys.HAS_PLAIN_KEYS, true);
    }
    store.await(marker.create(fields));
  }

  /**
   * Deletes all documents. The marker is deleted last. If the removal is interrupted, the
   * collections therefore still count as installed, and the removal can be repeated.
   */
  @Override
  public void drop() {
    for (String name : names) {
      for (List<DocumentReference> page = someOf(name); !page.isEmpty(); page = someOf(name)) {
        store.write(page, WriteBatch::delete);
      }
    }
    store.await(marker.delete());
  }

  private List<DocumentReference> someOf(String collection) {
    return store
        .await(
            store
                .firestore()
                .collection(collection)
                .select(FieldPath.documentId())
                .limit(500)
                .get())
        .getDocuments()
        .stream()
        .map(DocumentSnapshot::getReference)
        .filter(document -> !document.equals(marker))
        .toList();
  }

  @Override
  public String summary() {
    return "%s %s, but not the indexes and TTL policy, whose commands install --print-sql prints"
        .formatted(
            names.size() == 1 ? "the collection" : "the collections", String.join(", ", names));
  }

  @Override
  public String script() {
    return ("# Then run outboxctl install. Writers, consumers and relays of %1$s need roles/datastore.user, and the monitor roles/datastore.viewer.\n"
            + (names.size() == 1 ? "" : INDEXES)
            + EXPIRY)
        .formatted(
            names.get(0),
            store.firestore().getOptions().getDatabaseId(),
            store.firestore().getOptions().getProjectId());
  }
}
