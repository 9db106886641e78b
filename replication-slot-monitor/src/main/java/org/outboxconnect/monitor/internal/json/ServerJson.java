package org.outboxconnect.monitor.internal.json;

import java.io.IOException;
import java.util.List;
import org.outboxconnect.diagnosis.internal.sample.Archiver;
import org.outboxconnect.diagnosis.internal.sample.OpenTransactions;
import org.outboxconnect.diagnosis.internal.sample.ServerIdentity;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.Surroundings;
import org.outboxconnect.diagnosis.internal.status.Look;
import org.outboxconnect.diagnosis.internal.status.ProbeResult;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;

/** Writes the JSON fields of a server. */
record ServerJson(Fields fields, ServerStatus server) {

  void write(boolean stale) throws IOException {
    fields
        .text("server", server.server())
        .flag("up", server.isUp())
        .flag("stale", stale)
        .time("last_attempt", server.lastAttempt())
        .why("failure", server.failure())
        .count("polls", server.polls())
        .count("failed_polls", server.failedPolls())
        .object("look", server.look(), this::look)
        .objects(
            "events",
            server.events(),
            event ->
                fields
                    .time("at", event.at())
                    .text("event", event.kind())
                    .text("text", event.text()));
  }

  private void look(Look look) throws IOException {
    ServerSample sample = look.sample();
    fields.time("at", look.at()).seconds("poll_duration_seconds", look.took());
    if (sample.isPostgres()) {
      fields
          .count("server_version_num", (long) sample.version())
          .flag("standby", sample.isStandby())
          .lsn("head_lsn", sample.position().head())
          .lsn("decodable_lsn", sample.position().decodable())
          .count("wal_written_bytes", look.writtenBytes());
    }
    surroundings(sample.around());
    fields.objects("outboxes", look.outboxes(), new OutboxJson(fields)::write);
    fields.objects(
        "dead_letters",
        sample.discovery().deadLetters().value().orElse(List.of()),
        rows ->
            fields
                .text("schema", rows.schema())
                .text("consumer", rows.consumer())
                .count("parked_records", rows.count())
                .seconds("oldest_parked_age_seconds", rows.oldest()));
    fields.objects(
        "probes",
        ProbeResult.of(look),
        probe ->
            fields
                .text("probe", probe.probe())
                .flag("success", probe.success())
                .why("unknown", probe.reading()));
  }

  private void surroundings(Surroundings around) throws IOException {

    fields
        .object("identity", around.identity().value().orElse(null), this::identity)
        .seconds("checkpoint_age_seconds", around.checkpoint().value().orElse(null))
        .object("transactions", around.writers().value().orElse(null), this::transactions)
        .object("prepared_transactions", around.prepared().value().orElse(null), this::transactions)
        .object("archiver", around.archiver().value().orElse(null), this::archiver)
        .object(
            "wal_directory",
            around.walDirectory().value().orElse(null),
            found -> fields.count("files", found.files()).count("bytes", found.bytes()));
  }

  /**
   * Writes the server's identity. The system identifier is a string, because it has more digits
   * than a JavaScript number can hold.
   */
  private void identity(ServerIdentity identity) throws IOException {
    fields
        .text("system_identifier", Long.toUnsignedString(identity.systemIdentifier()))
        .count("timeline", (long) identity.timeline())
        .time("started_at", identity.startedAt());
  }

  private void transactions(OpenTransactions open) throws IOException {
    fields
        .count("count", open.count())
        .object(
            "oldest",
            open.oldest(),
            oldest ->
                fields
                    .seconds("age_seconds", oldest.age())
                    .text("database", oldest.database())
                    .text("who", oldest.who()));
  }

  private void archiver(Archiver archiver) throws IOException {
    fields
        .flag("failing", archiver.isFailing())
        .count("archived", archiver.archived())
        .count("failed", archiver.failed())
        .seconds("since_archived_seconds", archiver.sinceArchived())
        .seconds("since_failed_seconds", archiver.sinceFailed());
  }
}
