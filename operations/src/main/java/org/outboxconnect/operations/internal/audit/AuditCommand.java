package org.outboxconnect.operations.internal.audit;

import java.util.Set;
import org.apache.kafka.common.errors.AuthorizationException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.audit.OutboxReader.Filter;
import org.outboxconnect.operations.internal.audit.OutboxReader.Part;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.OutboxOption;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/**
 * Implements {@code outboxctl audit}, which compares the rows that are retained in an outbox with
 * the records in Kafka.
 */
@Command(
    name = "audit",
    description = {
      "Compare retained events with the topics.",
      "Exits with 1 if events are missing, altered or out of order. Duplicates are"
          + " reported, but are not a finding. It prints no payloads and changes nothing. It"
          + " needs the outbox's owner role, and Read and DescribeConfigs on the topics."
    })
public final class AuditCommand extends Subcommand {

  /**
   * The part of the heap that is reserved for everything except the outbox rows, which the audit
   * holds in memory.
   */
  private static final long RESERVED_BYTES = 72L << 20;

  private static final int MAX_LIMIT = 10_000;

  @Option(
      names = "--aggregate-type",
      paramLabel = "TYPE",
      order = 1,
      description = "Only events of this aggregate type.")
  private @Nullable String aggregateType;

  @Option(
      names = "--since",
      paramLabel = "TIME",
      order = 2,
      description = "Only events created at or after this time: " + Times.FORMS + ".")
  private @Nullable String since;

  @Option(
      names = "--until",
      paramLabel = "TIME",
      order = 3,
      description = "Only events created before this time.")
  private @Nullable String until;

  @Option(
      names = "--topic-pattern",
      paramLabel = "PATTERN",
      order = 4,
      description = Routing.PATTERN_HELP)
  private @Nullable String topicPattern;

  @Option(
      names = "--limit",
      paramLabel = "N",
      order = 5,
      description = "How many events to list per result, up to 10000. Default: 10.")
  private int limit = 10;

  @Option(
      names = "--rows-per-pass",
      paramLabel = "N",
      order = 6,
      description =
          "Rows in memory at once, at 80 bytes each plus 72 MB. Each pass reads the topics, and must hold whole aggregates. Default: what the heap holds.")
  private long rowsPerPass = Math.min(heapRows() * 19 / 20, 100_000_000);

  @Mixin private OutboxOption outboxOption = new OutboxOption();

  @Override
  protected ExitCode run(Context context) throws Exception {
    if (limit < 0 || limit > MAX_LIMIT || rowsPerPass < 1) {
      throw CommandException.usage(
          "--limit or --rows-per-pass is out of range", "see outboxctl audit --help");
    }
    Filter filter =
        new Filter(aggregateType, time(context, "--since", since), time(context, "--until", until));
    context.kafka();
    Outbox outbox = outboxOption.one(context.database());
    Routing routing = Routing.of(context, outbox, topicPattern);
    context.output().message(routing.describe());
    context.output().message("Records that keep the application's own eventId are not compared.");
    if (!routing.sendsPlainPayload()) {
      context.output().warning("Payloads are not compared, because value.converter changes them.");
    }
    Audit audit =
        new Audit(
            context,
            routing,
            new OutboxReader(context.database(), outbox, filter),
            new Report(limit));
    long rows = audit.reader().count(new Part(0, 1));
    int passes = Math.toIntExact((rows + rowsPerPass - 1) / rowsPerPass);
    for (int pass = 0; pass < passes; pass++) {
      audit.compare(new Part(pass, passes));
    }
    audit.report().print(context.output());
    return audit.report().hasFindings() ? ExitCode.FINDINGS : ExitCode.OK;
  }

  private static @Nullable String time(Context context, String option, @Nullable String text) {
    if (text == null) {
      return null;
    }
    Times.Time time = Times.time(option, text, context.terminal().clock());
    context.output().message(time.reading());
    return time.instant().toString();
  }

  private static long heapRows() {
    return Math.max(
        10_000, (Runtime.getRuntime().maxMemory() - RESERVED_BYTES) / Rows.BYTES_PER_ROW);
  }

  private record Audit(Context context, Routing routing, OutboxReader reader, Report report) {

    /**
     * Compares one part of the outbox's rows with the Kafka topics. The audit divides the rows into
     * parts so that each part fits in memory.
     *
     * <p>This method reads the rows first, and the topics afterwards. An event that was published
     * before its row was read is therefore in its topic when the topic is read, and is not reported
     * as missing. A row that was still pending counts as in flight if it has no record.
     */
    void compare(Part part) throws Exception {
      Topics topics = new Topics(context.kafka(), context.output());
      Comparison comparison =
          reader.read(part, rows -> new Comparison(fitting(rows), routing, topics, report));
      topics.readOn(comparison.topicNames(), comparison::compare);
      reader.readParked(comparison::noteParked);
      if (comparison.hasAbsentRows()) {
        readQuarantine(comparison);
      }
      comparison.finish();
    }

    private void readQuarantine(Comparison comparison) throws Exception {
      try {
        new Topics(context.kafka(), context.output())
            .readOn(Set.of(routing.quarantineTopic()), comparison::noteQuarantined);
      } catch (AuthorizationException denied) {
        context
            .output()
            .warning(
                "Quarantined events count as missing, because topic [%s] may not be read."
                    .formatted(routing.quarantineTopic()));
      }
    }

    private static int fitting(int rows) {
      if (rows > heapRows()) {
        throw CommandException.refused(
            "A pass has %d rows, but the heap holds %d".formatted(rows, heapRows()),
            "raise -Xmx in JAVA_OPTS, lower --rows-per-pass, or narrow --since and --until");
      }
      return rows;
    }
  }
}
