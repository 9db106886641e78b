package org.outboxconnect.operations.internal.undelivered;

import static org.outboxconnect.contract.internal.SuggestedCommand.outboxctl;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.ChangeOptions;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.cli.Progress;
import org.outboxconnect.operations.internal.cli.Subcommand;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.operations.internal.server.Kafka;
import org.outboxconnect.storeadmin.internal.DeadLetters;
import org.outboxconnect.storeadmin.internal.DeadLetters.Count;
import org.outboxconnect.storeadmin.internal.DeadLetters.DeadLetter;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The commands for records that consumers have dead-lettered. */
@Command(
    name = "dead-letters",
    description =
        "List, show, retry or discard dead letters. --url is the consumer's database, with its privileges.",
    subcommands = {
      DeadLettersCommand.ListRecords.class,
      DeadLettersCommand.Show.class,
      DeadLettersCommand.Retry.class,
      DeadLettersCommand.Discard.class
    })
public final class DeadLettersCommand {

  private static final String STATE = "a dead letter";

  private DeadLettersCommand() {}

  record Content(Map<String, String> headers, Value payload) {}

  /** A command that can be limited to one consumer. */
  abstract static class OfConsumer extends Subcommand {
    @Option(names = "--consumer", paramLabel = "NAME", description = "Only this consumer.")
    private @Nullable String consumer;

    DeadLetters select(Context context, @Nullable List<String> ids) {
      if (!context.store().inbox().isInstalled()) {
        throw CommandException.refused(
            "The database has no inbox", "give --url of the consumer's database");
      }
      return context.store().inbox().deadLetters(consumer, ids);
    }
  }

  @Command(name = "list", description = "List the dead letters, oldest first.")
  static final class ListRecords extends OfConsumer {
    @Mixin private Listing listing = new Listing();

    @Override
    protected ExitCode run(Context context) {
      List<DeadLetter> letters = select(context, null).list(listing.fetchSize());
      return listing.print(
          context.output(),
          "dead_letters",
          letters,
          "The inbox has no dead letters. Those of @Idempotent listeners are only in their dead-letter topics.");
    }
  }

  @Command(name = "show", description = "Show one dead letter. --payload needs --bootstrap-server.")
  static final class Show extends OfConsumer {
    @Mixin private OneRecord one = new OneRecord();

    @Option(
        names = "--topic",
        paramLabel = "NAME",
        description = "The dead-letter topic. Default: CONSUMER.dead-letters.")
    private @Nullable String topic;

    @Override
    protected ExitCode run(Context context) {
      DeadLetter letter = one.first(select(context, List.of(one.id())).list(1), STATE);
      Content content =
          one.withPayload()
              ? content(context.kafka(), letter)
              : new Content(Map.of(), Value.UNAVAILABLE);
      context.output().details("dead_letter", letter);
      one.print(context.output(), content.headers(), content.payload());
      return ExitCode.OK;
    }

    private Content content(Kafka kafka, DeadLetter letter) {
      String name = topic == null ? letter.consumer() + ".dead-letters" : topic;
      List<Content> found = new ArrayList<>();
      Topics.read(
          kafka,
          name,
          record -> {
            Map<String, String> headers = Topics.headers(record);
            String position =
                Stream.of("topic", "partition", "offset")
                    .map(part -> headers.get("inbox.dead." + part))
                    .collect(Collectors.joining(":"));
            if (position.equals(letter.position())
                && letter.consumer().equals(headers.get("inbox.dead.consumer"))) {
              found.add(new Content(headers, Value.of(record.value())));
            }
          });
      if (found.isEmpty()) {
        throw CommandException.refused(
            "Topic [%s] does not have the record".formatted(name),
            "check --topic and its retention");
      }
      // Return the last matching record. Two dead letters can have the same position (source topic,
      // partition and offset) if the source topic was recreated. The earlier record then comes from
      // the old topic.
      return found.getLast();
    }
  }

  /** The base class of the commands that retry or discard the selected dead letters. */
  abstract static class Change extends OfConsumer {
    @Mixin Selection selection = new Selection();
    @Mixin ChangeOptions change = new ChangeOptions();

    DeadLetters selected(Context context) {
      DeadLetters table = select(context, selection.isAll() ? null : selection.ids());
      if (!selection.isAll()) {
        selection.reportMissing(
            table.list(Integer.MAX_VALUE).stream()
                .flatMap(each -> Stream.of(each.id(), each.position()))
                .toList(),
            STATE,
            context.output());
      }
      return table;
    }

    /**
     * Counts the dead letters that remain after a retry. With {@code --all}, the count includes the
     * records that the consumer has dead-lettered in the meantime.
     */
    List<Count> remaining(Context context, DeadLetters retried) {
      return selection.isAll() ? select(context, null).counts() : retried.remaining();
    }

    static String describe(List<Count> counts) {
      return counts.stream()
          .map(each -> "%d dead letter(s) of %s".formatted(each.records(), each.consumer()))
          .collect(Collectors.joining(" and "));
    }
  }

  @Command(
      name = "retry",
      description = {
        "Have the running consumer apply dead letters, and the later records of their keys.",
        "Exits with 1 if any remain."
      })
  static final class Retry extends Change {
    @Option(
        names = "--wait",
        paramLabel = "DURATION",
        description = "How long to wait for the consumer. Default: 1m.")
    private String wait = "1m";

    @Override
    protected ExitCode run(Context context) throws Exception {
      Duration patience = Times.duration("--wait", wait);
      Plan plan = new Plan(context);
      DeadLetters table = selected(context);
      List<Count> counts = table.counts();
      if (!counts.isEmpty()) {
        plan.step("Request a retry of " + describe(counts), table::requestRetry);
      }
      if (!change.apply(plan)) {
        return selection.exitCode();
      }
      if (!awaitConsumers(context.output(), table, counts, patience)) {
        throw CommandException.refused(
            "The consumer has not finished the retry within " + wait,
            "the request stays; check that the consumer runs, with a client of this version");
      }
      List<Count> left = remaining(context, table);
      context.output().field("remaining", left);
      if (!left.isEmpty()) {
        throw CommandException.refused(
            describe(left)
                + " remain: they failed again, are new, wait for an earlier record, or are not in the dead-letter topic",
            "see " + outboxctl("dead-letters list") + ", and the consumer's log");
      }
      context.output().message("Applied " + describe(counts) + ".");
      return selection.exitCode();
    }

    private static boolean awaitConsumers(
        Output output, DeadLetters table, List<Count> counts, Duration patience)
        throws InterruptedException {
      List<String> consumers = counts.stream().map(Count::consumer).toList();
      long deadline = System.nanoTime() + patience.toNanos();
      long pending = table.pending(consumers);
      try (Progress progress = output.progress("Retrying", pending)) {
        while (pending > 0 && System.nanoTime() - deadline < 0) {
          Thread.sleep(200);
          long before = pending;
          pending = table.pending(consumers);
          progress.advance(Math.max(0, before - pending));
        }
      }
      return pending == 0;
    }
  }

  @Command(
      name = "discard",
      description =
          "Discard dead letters. The consumer then applies the later records of their keys.")
  static final class Discard extends Change {
    @Override
    protected ExitCode run(Context context) throws Exception {
      Plan plan = new Plan(context);
      DeadLetters table = selected(context);
      List<Count> counts = table.counts();
      if (counts.size() > 1) {
        throw CommandException.usage(
            "The selection has " + describe(counts), "choose one with --consumer");
      } else if (!counts.isEmpty()) {
        requireOneKeyPerId(table);
        plan.step("Discard " + describe(counts), table::discard);
        plan.warn("The consumer will never apply these records.");
      }
      if (change.apply(plan)) {
        context.output().message("Discarded.");
      }
      return selection.exitCode();
    }

    /** Refuses an ID that several events share, because the operator may mean only one of them. */
    private void requireOneKeyPerId(DeadLetters table) {
      List<DeadLetter> letters = selection.isAll() ? List.of() : table.list(Integer.MAX_VALUE);
      for (String id : selection.ids()) {
        List<DeadLetter> sharing = letters.stream().filter(each -> each.id().equals(id)).toList();
        if (sharing.stream().map(DeadLetter::key).distinct().count() > 1) {
          throw CommandException.usage(
              "Dead letters with different keys have the ID " + id,
              "name each by its position: "
                  + sharing.stream().map(DeadLetter::position).collect(Collectors.joining(" ")));
        }
      }
    }
  }
}
