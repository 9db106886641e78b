package org.outboxconnect.monitor.watch;

import java.util.Set;

/**
 * The slots that a server should have.
 *
 * @param slots their names; one that is missing on a primary raises an alert
 */
public record Expectations(Set<String> slots) {

  /** Copies the set of names. */
  public Expectations {
    slots = Set.copyOf(slots);
  }
}
