package org.outboxconnect.document.internal;

import java.util.List;
import org.outboxconnect.storeadmin.Finding;

/**
 * Checks, creates and removes the collections, tables and indexes that an outbox or inbox needs in
 * a document store.
 */
public interface Definition {

  /** Whether any of the collections, tables and indexes exists. */
  boolean exists();

  /**
   * Whether all of the collections, tables and indexes exist. The default implementation assumes
   * that all of them exist if any of them exists.
   */
  default boolean isComplete() {
    return exists();
  }

  /**
   * Reports missing objects that {@link #create} would add, but that are not needed to deliver
   * events.
   */
  default List<Finding> shortcomings() {
    return List.of();
  }

  /** Reports the problems that endanger delivery and that {@link #create} cannot fix. */
  default List<Finding> risks() {
    return List.of();
  }

  /**
   * Throws {@link Failure#foreign} if the application already uses the name of one of the
   * collections or tables for its own data. This method changes nothing, and must be called before
   * {@link #create} and {@link #drop}.
   */
  void requireOurs();

  /** Creates what is missing. */
  void create();

  /** Removes the collections, tables and indexes with their data. */
  void drop();

  /**
   * Names the collections, tables and indexes, in a phrase that can follow "Create" or "Remove" in
   * the plan that {@code outboxctl} shows.
   */
  String summary();

  /**
   * A script for the vendor's client that does what {@link #create} does, and lists the minimum
   * privileges that are required.
   */
  String script();
}
