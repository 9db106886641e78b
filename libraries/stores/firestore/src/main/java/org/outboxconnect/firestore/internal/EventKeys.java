package org.outboxconnect.firestore.internal;

import com.google.cloud.firestore.DocumentReference;
import com.google.cloud.firestore.Firestore;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;
import org.outboxconnect.contract.internal.Hex;
import org.outboxconnect.document.internal.StoredForm;

/**
 * Builds the <i>keys</i> of events, which are the IDs of their Firestore documents. A key is the
 * event ID with a hash in front. Event IDs rise with time, so without the hash all writes would go
 * to one of Firestore's key ranges.
 *
 * <p>An outbox that an earlier release has installed can have keys without a hash. Writers add the
 * hash only if the outbox has a <i>switch</i> document (see {@link #switchOf}). A new installation
 * gets that document automatically. For an existing outbox, an operator creates the document.
 */
public final class EventKeys {
  /**
   * A field of the switch document. If it is true, the outbox may hold events whose keys have no
   * hash, so a writer also has to look for its event ID without the hash in order to detect a
   * duplicate. The inbox has this field in its marker, and no switch document.
   */
  public static final String HAS_PLAIN_KEYS = "has_plain_keys";

  private static final Pattern HASH = Pattern.compile("(?<=^|:)[0-9a-f]{4}_(?=[^:]*$)");

  private EventKeys() {}

  /**
   * The document that switches an outbox's writers to hashed keys. It is stored in the collection
   * of the aggregates' sequence counters. The counters' IDs are hashes, so they cannot collide with
   * this document's ID.
   */
  public static DocumentReference switchOf(Firestore firestore, String outbox) {
    return firestore.collection(outbox + StoredForm.COUNTERS_SUFFIX).document("spread-keys");
  }

  /** The key of a new event. */
  public static String of(String eventId) {
    return Hex.sha256(eventId.getBytes(StandardCharsets.UTF_8)).substring(0, 4) + "_" + eventId;
  }

  /** Removes the hash from the key of an event, or of an inbox entry. */
  static String withoutHash(String key) {
    return HASH.matcher(key).replaceFirst("");
  }
}
