package org.outboxconnect.diagnosis.internal.watch;

import java.util.Set;

/**
 * The slots that a server should have.
 *
 * @param slots the names of those slots. The monitor raises an alert if such a slot is missing on a
 *     primary.
 */
public record Expectations(Set<String> slots) {

  /** Copies the set of names. */
  public Expectations {
    slots = Set.copyOf(slots);
  }
}
