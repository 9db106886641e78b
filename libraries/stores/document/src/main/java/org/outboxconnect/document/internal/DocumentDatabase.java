package org.outboxconnect.document.internal;

import java.util.List;
import org.outboxconnect.storeadmin.Finding;

/**
 * A client for the database of a document store. Creating the client does not wait for a server.
 * Thread-safe.
 */
public interface DocumentDatabase extends AutoCloseable {

  /** Returns the names of the collections or tables that may be outboxes. */
  List<String> outboxCandidates();

  /**
   * Returns the outbox with this name. The name must be valid, but the outbox need not be
   * installed.
   */
  EventCollection outbox(String name);

  /** The inbox, which need not be installed. */
  Definition inbox();

  /** Whether the vendor charges for each read, as is the case for DynamoDB and Firestore. */
  boolean isMetered();

  /** Reports what endangers delivery, apart from missing collections. */
  default List<Finding> check() {
    return List.of();
  }

  /** Closes the client without waiting. */
  @Override
  void close();
}
