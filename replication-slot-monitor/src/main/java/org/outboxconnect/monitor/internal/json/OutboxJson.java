package org.outboxconnect.monitor.internal.json;

import java.io.IOException;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.OutboxStatistics;
import org.outboxconnect.diagnosis.internal.sample.Publication;
import org.outboxconnect.diagnosis.internal.sample.WaitingRows;
import org.outboxconnect.diagnosis.internal.status.OutboxStatus;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/** Writes the JSON fields of an outbox. */
record OutboxJson(Fields fields) {

  void write(OutboxStatus outbox) throws IOException {
    OutboxSample sample = outbox.sample();
    fields
        .text("schema", sample.watch().schema())
        .text("table", sample.watch().table())
        .label("mode", sample.watch().mode())
        .text("slot", sample.watch().slot())
        .label("severity", outbox.severity())
        .text("cause", outbox.cause())
        .texts("actions", outbox.actions())
        .seconds("oldest_unpublished_age_seconds", outbox.oldestUnpublished())
        .count("unpublished_rows", sample.waiting().value().map(WaitingRows::count).orElse(null))
        .count("kept_rows", sample.kept().map(WaitingRows::count).orElse(null))
        .seconds("oldest_kept_age_seconds", sample.kept().map(WaitingRows::oldest).orElse(null));
    fields.object("status", sample.status(), this::status);
    fields.object("statistics", sample.statistics().value().orElse(null), this::statistics);
    fields.object("publication", sample.publication().value().orElse(null), this::publication);
  }

  private void status(RelayStatus status) throws IOException {
    fields
        .text("relay", status.relay())
        .texts("slots", status.slots())
        .seconds("relay_delay_seconds", status.relayDelay())
        .count("parked_events", status.parked().count())
        .flag("parked_events_estimated", status.parked().estimated())
        .count("quarantined_events", status.quarantined())
        .count("publish_errors", status.errors().count())
        .text("problem", status.problem())
        .text("problem_code", status.problemCode())
        .text("possible_gap", status.possibleGap())
        .count("pending_rows", status.pending().rows())
        .count("table_bytes", status.pending().tableBytes());
  }

  private void statistics(OutboxStatistics statistics) throws IOException {

    fields
        .count("rows", statistics.rows())
        .count("dead_rows", statistics.deadRows())
        .count("inserted_rows", statistics.inserted())
        .count("deleted_rows", statistics.deleted());
  }

  private void publication(Publication publication) throws IOException {
    fields
        .text("publication", publication.name())
        .flag("exists", publication.exists())
        .flag("publishes_inserts", publication.inserts())
        .flag("has_table", publication.hasTable());
  }
}
