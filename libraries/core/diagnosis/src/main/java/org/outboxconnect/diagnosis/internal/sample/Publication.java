package org.outboxconnect.diagnosis.internal.sample;

import java.util.List;
import org.outboxconnect.contract.internal.postgresql.GapNotes;

/**
 * The publication of an outbox.
 *
 * @param name its name
 * @param exists whether a publication with that name exists
 * @param inserts whether it publishes inserts
 * @param hasTable whether it holds the outbox's table or its partitions
 * @param notes what the scripts of the one-table setup have noted in its comment
 */
public record Publication(
    String name, boolean exists, boolean inserts, boolean hasTable, GapNotes notes) {

  /** Returns the publication of this name, or one that does not exist. */
  public static Publication named(String name, List<Publication> all) {
    return all.stream()
        .filter(each -> each.name.equals(name))
        .findFirst()
        .orElse(new Publication(name, false, false, false, GapNotes.NONE));
  }
}
