package org.outboxconnect.operations.internal.server;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.consumer.InboxPruner;
import org.outboxconnect.client.consumer.InboxSource;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Times;
import picocli.CommandLine.Option;

/**
 * The command-line options that say how the inbox is pruned. Commands include them as a picocli
 * mixin.
 */
public final class InboxOptions {

  private static final Pattern SOURCE =
      Pattern.compile("([^=]+?)(?:@([^=@]+))?=([\\w.-]+(?:,[\\w.-]+)*)");

  @Option(
      names = "--inbox-keep",
      paramLabel = "DURATION",
      description =
          "How long the inbox detects duplicates. Pruning needs --bootstrap-server, and refuses if"
              + " Kafka could redeliver older records. Default: 30d.")
  private @Nullable String keep;

  @Option(
      names = "--inbox-source",
      paramLabel = "NAME[@GROUP]=TOPICS",
      description =
          "The group and the comma-separated topics of a consumer, if it uses Inbox directly or its"
              + " group differs from its name. Repeatable.")
  private List<String> given = new ArrayList<>();

  @Option(
      names = "--trust-offsets",
      description =
          "Prune although a topic keeps records longer than --inbox-keep. Records are applied twice"
              + " if a group's offsets are then reset or expire.")
  private boolean trustOffsets;

  /** Creates the options. */
  public InboxOptions() {}

  /** Whether any of these options is given. */
  public boolean isGiven() {
    return keep != null || !given.isEmpty() || trustOffsets;
  }

  /** How long inbox rows are kept. */
  public Duration keep() {
    return Times.duration("--inbox-keep", keep == null ? "30d" : keep);
  }

  /**
   * Builds the pruner that deletes old inbox rows. The pruner needs each consumer's topics, to
   * check whether Kafka could still redeliver old records. The result is therefore empty if neither
   * the inbox nor {@code --inbox-source} names the topics of any consumer.
   */
  public Optional<InboxPruner> pruner(Context context) {
    Map<String, InboxSource> sources = sources(context);
    if (sources.isEmpty()) {
      return Optional.empty();
    }
    InboxPruner.Builder pruner =
        InboxPruner.builder()
            .dataSource(context.store().inbox().dataSource().orElseThrow())
            .kafka(context.kafka().settings())
            .keep(keep());
    sources.values().forEach(pruner::source);
    if (trustOffsets) {
      pruner.acceptOffsetsSetBack().acceptOffsetsExpire();
    }
    return Optional.of(pruner.build());
  }

  private Map<String, InboxSource> sources(Context context) {
    Map<String, InboxSource> sources = new TreeMap<>();
    context
        .store()
        .inbox()
        .topics()
        .forEach((consumer, topics) ->
            sources.put(consumer, source(consumer, null, topics.toArray(String[]::new))));
    for (String text : given) {
      Matcher parts = SOURCE.matcher(text.strip());
      if (!parts.matches()) {
        throw CommandException.usage(
            "--inbox-source [%s] is malformed".formatted(text),
            "use, for example, shipping=order.events");
      }
      sources.put(
          parts.group(1), source(parts.group(1), parts.group(2), parts.group(3).split(",", -1)));
    }
    return sources;
  }

  private static InboxSource source(String consumer, @Nullable String group, String[] topics) {
    return InboxSource.of(consumer, Map.of("group.id", group == null ? consumer : group), topics);
  }
}
