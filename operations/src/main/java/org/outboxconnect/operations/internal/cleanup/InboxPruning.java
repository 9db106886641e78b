package org.outboxconnect.operations.internal.cleanup;

import org.outboxconnect.client.consumer.InboxPruner;
import org.outboxconnect.client.consumer.PruneReason;
import org.outboxconnect.client.consumer.PruneReport;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.server.InboxOptions;

/** The job that prunes the inbox. */
final class InboxPruning {

  private InboxPruning() {}

  static void addTo(Round round, Context context, InboxOptions options) {
    String keep = Times.format(options.keep());
    if (!context.hasKafka()) {
      String reason = "The inbox is not pruned. [Hint: add --bootstrap-server]";
      // Without the inbox's options, a cleanup of outboxes may leave the inbox to the application.
      if (round.plan.isEmpty() || options.isGiven()) {
        round.refuse(reason);
      } else {
        round.plan.warn(reason);
      }
      return;
    }
    InboxPruner pruner = options.pruner(context).orElse(null);
    if (pruner != null) {
      round.add(
          "inbox",
          "Delete the inbox rows older than %s, if Kafka cannot redeliver their records"
              .formatted(keep),
          () -> deleted(pruner.prune()));
    } else if (!context.store().inbox().isEmpty()) {
      round.refuse(
          "The inbox is not pruned, because its topics are unknown. [Hint: add --inbox-source]");
    }
  }

  private static long deleted(PruneReport report) {
    if (!report.refused()) {
      return report.deleted();
    }
    PruneReason reason = report.check().reasons().get(0);
    // Report why InboxPruner refused to prune. Some of its hints name methods of its Java builder,
    // so replace those hints with hints that name command-line options.
    String problem = "Nothing was pruned. " + reason.problem();
    throw switch (reason.kind()) {
      case KAFKA_UNREADABLE ->
          CommandException.unreachable(problem, "check --bootstrap-server and --command-config");
      case OFFSETS_SET_BACK, OFFSETS_EXPIRE ->
          CommandException.refused(problem, "raise --inbox-keep, or see --trust-offsets");
      case CONSUMER_UNKNOWN, TOPIC_MISSING, NO_OFFSETS ->
          CommandException.refused(problem, "name the group and topics with --inbox-source");
      case RESET_REACHES_BACK, GROUP_BEHIND, TIMESTAMPS_UNBOUNDED ->
          CommandException.refused(problem, reason.hint());
    };
  }
}
