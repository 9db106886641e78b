package org.outboxconnect.document.internal;

import java.util.List;
import org.outboxconnect.storeadmin.Finding;

/** The collections, tables and indexes of an outbox or inbox. */
public interface Definition {

  /** Whether any of them exists. */
  boolean exists();

  /** Whether all of them exist. By default, one part stands for all. */
  default boolean isComplete() {
    return exists();
  }

  /** What {@link #create} would add, although events are delivered without it. */
  default List<Finding> shortcomings() {
    return List.of();
  }

  /** What endangers delivery, and is beyond {@link #create}. */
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

  /** What they are, as the object of "Create" and "Remove". */
  String summary();

  /** The same as {@link #create} for the vendor's client, with the least privileges. */
  String script();
}
