package org.outboxconnect.document.internal;

import java.util.List;
import org.outboxconnect.storeadmin.Finding;

/** The collections, tables and indexes of an outbox or inbox. */
public interface Definition {

  /** Whether any of them exists. */
  boolean exists();

  /** Whether all of them exist. By default, it assumes that all exist if any does. */
  default boolean isComplete() {
    return exists();
  }

  /**
   * Reports what is missing that {@link #create} would add, although events are delivered without
   * it.
   */
  default List<Finding> shortcomings() {
    return List.of();
  }

  /** Reports what endangers delivery, and cannot be fixed by {@link #create}. */
  default List<Finding> risks() {
    return List.of();
  }

  /**
   * Throws {@link Failure#foreign} if the application uses one of their names. It changes nothing,
   * and must precede {@link #create} and {@link #drop}.
   */
  void requireOurs();

  /** Creates what is missing. */
  void create();

  /** Removes them with their data. */
  void drop();

  /** Names them, in a phrase that can follow "Create" or "Remove" in a plan. */
  String summary();

  /**
   * A script for the vendor's client that does what {@link #create} does, and lists the least
   * privileges.
   */
  String script();
}
