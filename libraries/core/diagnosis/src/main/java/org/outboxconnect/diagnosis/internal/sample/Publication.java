package org.outboxconnect.diagnosis.internal.sample;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.postgresql.GapNotes;

/**
 * The publication of an outbox.
 *
 * @param name its name
 * @param exists whether a publication with that name exists
 * @param inserts whether it publishes inserts
 * @param hasTable whether it holds the outbox's table or its partitions
 * @param unloggedPartition the quoted name of a partition of that table whose rows are not in the
 *     WAL, so that no publication has them; null if there is none
 * @param notes what the scripts of the one-table setup have noted in its comment
 */
public record Publication(
    String name,
    boolean exists,
    boolean inserts,
    boolean hasTable,
    @Nullable String unloggedPartition,
    GapNotes notes) {

  /** Returns the publication of this name, or one that does not exist. */
  public static Publication named(String name, List<Publication> all) {
    return all.stream()
        .filter(each -> each.name.equals(name))
        .findFirst()
        .orElse(new Publication(name, false, false, false, null, GapNotes.NONE));
  }
}
