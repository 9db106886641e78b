package org.outboxconnect.operations.internal.doctor;

import java.sql.SQLException;
import java.util.Optional;
import org.outboxconnect.client.consumer.InboxPruner;
import org.outboxconnect.client.consumer.PruneReason;
import org.outboxconnect.client.internal.InboxDefect;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.doctor.Report.Hinted;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.InboxOptions;

/** The definition of the inbox, and its retention compared with that of the topics. */
final class InboxChecks {

  /** An application may have its own table named inbox. */
  static final String MARKER = "inbox_progress";

  private final InboxOptions options;
  private final String keep;

  InboxChecks(InboxOptions options) {
    this.options = options;
    this.keep = Times.format(options.keep());
  }

  void run(Context context, Report report, boolean hasKafka) throws Exception {
    PostgresDatabase database = context.database();
    Optional<String> schema = database.locate(MARKER);
    if (schema.isEmpty()) {
      report.unchecked(
          "The inbox", "this database has none. Run doctor with each consumer's --url too.");
      return;
    }
    // The client cannot name other schemas, so their consumers rely on the search path too.
    Optional<String> named = schema.filter(name -> name.matches("[\\w-]{1,63}"));
    InboxDefect.find(
            database.connection(), named.map(InboxSchema::named).orElse(InboxSchema.SEARCH_PATH))
        .map(defect -> Hinted.of(defect.explanation(), ""))
        .ifPresent(
            defect ->
                report.error(
                    "inbox-definition",
                    "inbox",
                    defect.text(),
                    "Consumers refuse to apply events",
                    defect.hint()));
    if (hasKafka) {
      report.ifPermitted("Inbox pruning", () -> retention(context, report));
    }
  }

  private void retention(Context context, Report report) throws SQLException {
    Optional<InboxPruner> pruner = options.pruner(context);
    if (pruner.isPresent()) {
      pruner.get().check().reasons().forEach(reason -> add(report, reason));
    } else if (context.database().holds("SELECT EXISTS (SELECT FROM inbox)")) {
      report.unchecked(
          "Inbox pruning", "the topics of its consumers are unknown. Add --inbox-source.");
    }
  }

  private void add(Report report, PruneReason reason) {
    Hinted message = Hinted.of(reason.message(), "");
    String impact =
        "Pruning after %s could let an event be applied twice, so outboxctl cleanup refuses, and the inbox grows"
            .formatted(keep);
    switch (reason.kind()) {
      case OFFSETS_EXPIRE -> {} // always accompanies OFFSETS_SET_BACK here
      case CONSUMER_UNKNOWN, KAFKA_UNREADABLE, NO_OFFSETS ->
          report.unchecked("Inbox pruning", message.text());
      // The library's hint names builder methods.
      case OFFSETS_SET_BACK ->
          report.warn(
              "inbox-retention",
              "consumer " + reason.consumer(),
              message.text(),
              impact,
              "raise --inbox-keep, lower the topic's retention.ms, or see --trust-offsets");
      default ->
          report.warn(
              "inbox-retention",
              "consumer " + reason.consumer(),
              message.text(),
              impact,
              message.hint());
    }
  }
}
