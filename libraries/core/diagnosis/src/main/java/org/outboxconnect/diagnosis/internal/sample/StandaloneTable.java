package org.outboxconnect.diagnosis.internal.sample;

import java.util.List;
import java.util.Set;
import org.outboxconnect.diagnosis.internal.watch.OutboxMode;
import org.outboxconnect.diagnosis.internal.watch.OutboxWatch;

/**
 * A table that has the columns of the outbox in a <i>one-table setup</i>. In that setup, a
 * connector reads a plain outbox table. The table has no entry in {@code outbox_registry}, which
 * would record through which slot the events are read.
 *
 * @param database the database that contains the table
 * @param schema the table's schema, without quotes
 * @param table the table's name, without quotes
 * @param statistics PostgreSQL's statistics of the table
 * @param publications all publications of the database. Each entry says whether the publication
 *     includes this table, and whether it publishes inserts
 * @param ownPublications the names of the publications that list this table, and only tables with
 *     the columns of an outbox. For an unlisted table, they include an outbox's publication that
 *     excludes it
 * @param isListed whether any publication lists this table by name
 * @param stayed the rows that stayed in the table, because no slot would have carried them
 */
public record StandaloneTable(
    String database,
    String schema,
    String table,
    OutboxStatistics statistics,
    List<Publication> publications,
    Set<String> ownPublications,
    boolean isListed,
    Reading<WaitingRows> stayed) {
  /** Copies the collections. */
  public StandaloneTable {
    publications = List.copyOf(publications);
    ownPublications = Set.copyOf(ownPublications);
  }

  /** Joins the qualified names of some tables, for a message. */
  public static String names(List<StandaloneTable> tables) {
    return String.join(", ", tables.stream().map(each -> each.schema + "." + each.table).toList());
  }

  /** Whether this is the table of the given outbox. */
  public boolean isTableOf(OutboxWatch outbox) {
    return outbox.schema().equals(schema) && outbox.table().equals(table);
  }

  /**
   * Describes this table as a one-table outbox whose events are read through the given slot and
   * publication.
   */
  public OutboxSample relayedBy(String slot, String publication) {
    return new OutboxSample(
        new OutboxWatch(schema, table, OutboxMode.ONE_TABLE, slot, publication),
        Reading.known(Publication.named(publication, publications)),
        Reading.known(statistics),
        stayed,
        null,
        null);
  }
}
