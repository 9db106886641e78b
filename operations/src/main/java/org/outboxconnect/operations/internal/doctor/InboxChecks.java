package org.outboxconnect.operations.internal.doctor;

import java.sql.SQLException;
import java.util.Optional;
import org.outboxconnect.client.consumer.InboxPruner;
import org.outboxconnect.client.consumer.PruneReason;
import org.outboxconnect.client.internal.Backend;
import org.outboxconnect.client.internal.InboxDefect;
import org.outboxconnect.client.internal.InboxSchema;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.server.InboxOptions;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.storeadmin.internal.InboxAdmin;

/**
 * Checks whether the inbox's tables are defined correctly. It also compares how long inbox rows are
 * kept with how long the consumed topics retain their records.
 */
final class InboxChecks {

  private final InboxOptions options;
  private final String keep;

  InboxChecks(InboxOptions options) {
    this.options = options;
    this.keep = Times.format(options.keep());
  }

  void run(Context context, Report report, boolean hasKafka) throws Exception {
    InboxAdmin inbox = context.store().inbox();
    if (!inbox.isInstalled()) {
      report.unchecked(
          "The inbox", "this database has none. Run doctor with each consumer's --url too.");
      return;
    }
    if (hasKafka && inbox.dataSource().isPresent()) {
      report.ifPermitted("Inbox pruning", () -> retention(context, report));
    }
  }

  /**
   * Checks the definition of the inbox's tables on PostgreSQL. The other stores check their tables
   * in {@code StoreAdmin.check}.
   */
  static void definition(PostgresDatabase database, Report report) throws SQLException {
    Optional<String> schema = database.locate("inbox_progress");
    if (schema.isEmpty()) {
      return;
    }
    new HardeningChecks(database, report).inboxRowSecurity(schema.get());
    // The client library accepts only schema names that match this pattern. If the schema has any
    // other name, consumers have to find the inbox's tables through the search path, so this check
    // does the same.
    Optional<String> named = schema.filter(name -> name.matches("[\\w-]{1,63}"));
    Backend.of(database.connection())
        .findDefect(named.map(InboxSchema::named).orElse(InboxSchema.SEARCH_PATH))
        .map(InboxDefect::hinted)
        .ifPresent(defect ->
            report.error(
                "inbox-definition",
                "inbox",
                defect.problem(),
                "Consumers refuse to apply events",
                defect.hint()));
  }

  private void retention(Context context, Report report) throws SQLException {
    Optional<InboxPruner> pruner = options.pruner(context);
    if (pruner.isPresent()) {
      pruner.get().check().reasons().forEach(reason -> add(report, reason));
    } else if (!context.store().inbox().isEmpty()) {
      report.unchecked(
          "Inbox pruning", "the topics of its consumers are unknown. Add --inbox-source.");
    }
  }

  private void add(Report report, PruneReason reason) {

    String impact =
        "Pruning after %s could let an event be applied twice, so outboxctl cleanup refuses, and the inbox grows"
            .formatted(keep);
    switch (reason.kind()) {
      // If a topic keeps its records for longer than the inbox keeps its rows, a consumer could
      // apply old records again. That can happen if its offsets are reset (OFFSETS_SET_BACK), or if
      // they expire (OFFSETS_EXPIRE). The option --trust-offsets accepts both risks at once, so
      // OFFSETS_EXPIRE never occurs without OFFSETS_SET_BACK. One warning is enough, so only
      // OFFSETS_SET_BACK is reported.
      case OFFSETS_EXPIRE -> {}
      case CONSUMER_UNKNOWN, KAFKA_UNREADABLE, NO_OFFSETS ->
          report.unchecked("Inbox pruning", reason.problem());
      // Replace the hint of InboxPruner, which names methods of its Java builder, with a hint that
      // names command-line options.
      case OFFSETS_SET_BACK ->
          report.warn(
              "inbox-retention",
              "consumer " + reason.consumer(),
              reason.problem(),
              impact,
              "raise --inbox-keep, lower the topic's retention.ms, or see --trust-offsets");
      default ->
          report.warn(
              "inbox-retention",
              "consumer " + reason.consumer(),
              reason.problem(),
              impact,
              reason.hint());
    }
  }
}
