package org.outboxconnect.client.consumer.internal.processing.transaction;

import org.outboxconnect.client.consumer.internal.Settings;
import org.outboxconnect.client.consumer.internal.processing.retry.Outages;
import org.outboxconnect.client.consumer.internal.processing.retry.Pauses;
import org.outboxconnect.client.consumer.internal.tables.ConsumerTables;
import org.outboxconnect.client.internal.DuplicateRuns;

/** The objects that all threads of one consumer share. Each of these objects is thread-safe. */
public record Shared(
    Settings settings,
    ConsumerTables tables,
    Outages outages,
    Pauses pauses,
    Conflicts conflicts,
    Unhandled unhandled,
    DuplicateRuns duplicates) {

  /** Creates the objects of a new consumer. */
  public Shared(Settings settings) {
    this(
        settings,
        new ConsumerTables(settings.name(), settings.schema(), settings.keyPolicy()),
        new Outages(settings),
        new Pauses(),
        new Conflicts(settings),
        new Unhandled(settings),
        new DuplicateRuns(settings.name()));
  }
}
