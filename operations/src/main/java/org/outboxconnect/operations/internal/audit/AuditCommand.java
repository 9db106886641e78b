package org.outboxconnect.operations.internal.audit;

import java.time.Duration;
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
      "Exits with 1 if events are missing, altered, out of order or undelivered, or if it could"
          + " not compare them. Duplicates are reported, but are not a finding. It prints no payloads and changes nothing. It"
          + " needs the outbox's owner role, and Read and DescribeConfigs on the topics."
    })
public final class AuditCommand extends Subcommand {

  /**
   * The part of the heap that is reserved for everything except the outbox rows, which the audit
   * holds in memory.
   */
  private static final long RESERVED_BYTES = 72L << 20;

  private static final int MAX_LIMIT = 10_000;

  /** How long a healthy relay may need for the events that were written just before the audit. */
  private static final Duration DELIVERY = Duration.ofSeconds(5);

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
    context
        .output()
        .message(
            "Delivered transient events, and records that keep the application's own eventId, are not compared.");
    Report report = new Report(limit);
    OutboxReader reader = new OutboxReader(context.database(), outbox, filter);
    if (!reader.hasRetainedRows()) {
      report.addReservation(
          "The audit needs retained rows, and %s has none that match. A transient event leaves no row once it is delivered, so its loss cannot be detected. [Hint: write events in the mode RETAINED or with outbox_append, and check the filters]"
              .formatted(outbox.table()));
    } else if (!routing.sendsPlainPayload()) {
      report.addReservation("Payloads are not compared, because value.converter changes them.");
    }
    Audit audit = new Audit(context, routing, reader, report);
    long rows = reader.count(new Part(0, 1));
    int passes = Math.toIntExact((rows + rowsPerPass - 1) / rowsPerPass);
    for (int pass = 0; pass < passes; pass++) {
      audit.compare(new Part(pass, passes));
    }
    return report.print(context.output());
  }

  private static @Nullable String time(Context context, String option, @Nullable String text) {
    return text == null
        ? null
        : Times.time(option, text, context.terminal().clock(), context.output()::message)
            .toString();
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
     * as missing. A row that was still pending counts as in flight if it has no record after {@link
     * #DELIVERY}.
     */
    void compare(Part part) throws Exception {
      Topics topics = new Topics(context.kafka(), context.output());
      Comparison comparison =
          reader.read(part, rows -> new Comparison(fitting(rows), routing, topics, report));
      topics.readOn(comparison.topicNames(), comparison::compare);
      reader.readParked(comparison::noteParked);
      long deadline = System.nanoTime() + DELIVERY.toNanos();
      while (comparison.hasRowsInFlight() && System.nanoTime() - deadline < 0) {
        Thread.sleep(500);
        topics.readOn(comparison.topicNames(), comparison::compare);
      }
      if (comparison.hasAbsentRows()) {
        readQuarantine(comparison);
      }
      comparison.finish();
    }

    private void readQuarantine(Comparison comparison) throws Exception {
      try {
        new Topics(context.kafka(), context.output())
            .readOn(Set.of(routing.quarantineTopic()), comparison::noteQuarantined);
        reader.readDiscarded(comparison::noteDiscarded);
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
