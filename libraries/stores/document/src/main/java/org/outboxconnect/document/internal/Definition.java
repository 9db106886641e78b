package org.outboxconnect.document.internal;

/** The collections, tables and indexes of an outbox or inbox. */
public interface Definition {

  /** Whether any of them exists. */
  boolean exists();

  /** Whether all of them exist. By default, one part stands for all. */
  default boolean isComplete() {
    return exists();
  }

  /** False if an index is missing that only limits the cost of polls. */
  default boolean canHold() {
    return true;
  }

  /** Creates what is missing. */
  void create();

  /** Removes them with their data. */
  void drop();

  /** What they are, as the object of "Create" and "Remove". */
  String summary();

  /** The same as {@link #create} for the vendor's client, with the least privileges. */
  String script();
}
