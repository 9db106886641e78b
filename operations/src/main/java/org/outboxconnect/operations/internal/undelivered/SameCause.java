package org.outboxconnect.operations.internal.undelivered;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.contract.internal.PayloadFormat;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.records.internal.header.Envelopes;
import org.outboxconnect.records.internal.header.HeaderSet;
import org.outboxconnect.storeadmin.internal.PendingEvents;
import org.outboxconnect.storeadmin.internal.PendingEvents.Pending;
import org.outboxconnect.storeadmin.internal.PendingEvents.State;
import picocli.CommandLine.Option;

/**
 * Implements the option {@code --include-waiting} and its related options. A <i>parked</i> event is
 * one that the relay has set aside because it cannot send the event. A <i>waiting</i> event is an
 * undelivered event that is not parked itself. When the user selects parked events, these options
 * also select the waiting events that would provably fail in the same way.
 *
 * <p>A validation rule checks certain properties of an event, such as its aggregate type and its
 * topic. Suppose that an event was parked for violating such a rule. A waiting event with the same
 * values in all of those properties would violate the rule too.
 */
final class SameCause {

  @Option(
      names = "--include-waiting",
      description =
          "Also the waiting events that provably have the same fault as a selected one. Valid events stay unchanged.")
  boolean isIncluded;

  @Option(
      names = "--max-bytes",
      paramLabel = "N",
      description =
          "For --include-waiting, the limit that the events exceed: payload.max.bytes for the reason record-size, and otherwise the topic's max.message.bytes.")
  private @Nullable Integer maxBytes;

  @Option(
      names = "--compression",
      paramLabel = "CODEC",
      description =
          "For --max-bytes after a refusal by Kafka, the relay's compression.type: none or gzip.")
  private @Nullable String compression;

  private @Nullable String limitingTopic;

  void check() {
    if (!isIncluded && (maxBytes != null || compression != null)) {
      throw CommandException.usage(
          "--max-bytes and --compression select waiting events", "add --include-waiting");
    } else if (maxBytes != null && maxBytes < 1) {
      throw CommandException.usage("--max-bytes is less than 1", "give a positive number");
    } else if (compression != null && !compression.matches("none|gzip")) {
      throw CommandException.usage(
          "--compression can measure only none and gzip",
          "with another codec, give the IDs of the events");
    }
  }

  /**
   * Returns a predicate that selects the events that match the filter. It also selects the waiting
   * events that would fail in the same way as those events. The predicate must be given events
   * whose content has been loaded.
   *
   * @param isDiscard whether the events are to be discarded. With a polling relay, a discard
   *     selects a waiting event only if it waits behind a selected parked event of the same
   *     aggregate. The other waiting events are not discarded, because the relay may be able to
   *     send them with its current settings.
   */
  Predicate<Pending> widen(CauseFilter filter, PendingEvents events, boolean isDiscard) {
    Set<String> blocked = new HashSet<>();
    Map<String, Set<List<?>>> faults = new HashMap<>();
    events.forEach(
        true,
        event -> {
          if (filter.selects(event)) {
            if (!event.reason().equals("record-size")) {
              limitingTopic = CauseFilter.topicOf(event);
            }
            if (isDiscard && event.topic() == null) {
              blocked.add(event.aggregate());
            }
            faults
                .computeIfAbsent(event.reason(), first -> new HashSet<>())
                .add(inputs(event.reason(), event));
          }
        });
    // --max-bytes gives only one limit, so check whether the selected events violate different
    // limits. An event that was parked with the reason record-size exceeds the setting
    // payload.max.bytes. An event with any other size-related reason exceeds its topic's
    // max.message.bytes.
    boolean mixesLimits = faults.containsKey("record-size") && faults.size() > 1;
    if (maxBytes != null
        && (mixesLimits || faults.values().stream().flatMap(Set::stream).distinct().count() > 1)) {
      throw CommandException.refused(
          "The selected events have several reasons or destinations, whose limits can differ, so nothing was changed",
          "select one line of parked list --group with --reason, --aggregate-type and --topic");
    }
    Predicate<Pending> mayChange =
        event -> !isDiscard || event.topic() != null || blocked.contains(event.aggregate());
    Predicate<Pending> hasFault =
        event ->
            faults.entrySet().stream()
                .anyMatch(fault ->
                    fault.getValue().contains(inputs(fault.getKey(), event))
                        && !fits(fault.getKey(), event));
    return event ->
        event.state() == State.QUEUED
            ? filter.hasDestination(event) && mayChange.test(event) && hasFault.test(event)
            : filter.selects(event);
  }

  /**
   * Refuses the command if {@code --max-bytes} is below the topic's {@code max.message.bytes},
   * because such a value would select valid events. If that comparison is not possible, this method
   * only warns. Call it after {@link #widen}.
   */
  void verifyLimit(Plan plan) throws ExecutionException, InterruptedException {
    if (maxBytes == null) {
      return;
    } else if (limitingTopic == null || !plan.context().hasKafka()) {
      plan.warn(
          "--max-bytes cannot be verified. Waiting events above %d bytes are included, even if the real limit is higher."
              .formatted(maxBytes));
      return;
    }
    int limit =
        Integer.parseInt(plan.context().kafka().setting(limitingTopic, "max.message.bytes"));
    if (maxBytes < limit) {
      throw CommandException.refused(
          "Topic [%s] accepts %d bytes, so --max-bytes would select valid events, and nothing was changed"
              .formatted(limitingTopic, limit),
          "give that limit");
    }
  }

  /**
   * Returns those properties of an event that decide whether it would be parked for the given
   * reason. The event's size is not included, because {@link #fits} checks it separately.
   */
  private List<?> inputs(String reason, Pending event) {
    Envelope envelope = envelopeOf(event);
    Envelope.Original record = envelope == null ? null : envelope.original();
    List<?> route =
        Arrays.asList(
            event.aggregateType(), event.topic(), envelope == null ? null : envelope.topic());
    return switch (reason) {
      case "aggregate-type",
          "aggregate-type-not-listed",
          "topic-name",
          "topic-not-listed",
          "topic_missing",
          "topic_denied" ->
          route;
      case "topic-key" -> List.of(route, record != null && record.key() == null);
      case "partition" -> Arrays.asList(route, record == null ? null : record.partition());
      default -> {
        requireLimit(reason);
        yield route;
      }
    };
  }

  private void requireLimit(String reason) {
    String problem =
        "Cannot prove which waiting events would fail with %s, so nothing was changed"
            .formatted(reason);
    if (!isSizeRule(reason) && !isSizeRefusal(reason)) {
      throw CommandException.refused(
          problem, "choose another --reason, omit --include-waiting, or give their IDs");
    } else if (isSizeRule(reason) && maxBytes == null) {
      throw CommandException.refused(problem, "give the limit that they exceed as --max-bytes");
    } else if (isSizeRefusal(reason) && (maxBytes == null || compression == null)) {
      throw CommandException.refused(
          problem,
          "if they are too large, give the topic's max.message.bytes as --max-bytes, and the relay's compression.type as --compression");
    }
  }

  private static boolean isSizeRule(String reason) {
    return reason.equals("record-size") || reason.equals("topic-limit");
  }

  private static boolean isSizeRefusal(String reason) {
    return reason.equals("RecordTooLargeException") || reason.equals("refused");
  }

  /**
   * Whether the event is within the size limit {@code --max-bytes}, and would therefore not be
   * parked for the given reason. If the reason is not about size, a small size does not help the
   * event, so the result is false.
   *
   * <p>This method measures only the value of the event's Kafka record, without the key and the
   * headers. An event that exceeds the limit only together with its key and headers therefore
   * counts as fitting. Such an event is not selected, and the relay checks it later.
   */
  private boolean fits(String reason, Pending event) {
    if (maxBytes == null || !(isSizeRule(reason) || isSizeRefusal(reason))) {
      return false;
    }
    Envelope envelope = envelopeOf(event);
    PayloadFormat format =
        envelope == null ? HeaderSet.formatOf(event.content().headers()) : envelope.format();
    String stored = envelope == null ? event.content().payload() : envelope.value();
    byte[] value = stored != null && format.isStoredAs(stored) ? format.decode(stored) : null;
    return value == null
        || value.length <= maxBytes
        || (isSizeRefusal(reason) && compressedSize(value) <= maxBytes);
  }

  private int compressedSize(byte[] value) {
    if ("none".equals(compression)) {
      return value.length;
    }
    ByteArrayOutputStream buffer = new ByteArrayOutputStream();
    try (OutputStream codec = new GZIPOutputStream(buffer)) {
      codec.write(value);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return buffer.size();
  }

  private static @Nullable Envelope envelopeOf(Pending event) {
    return Envelopes.read(HeaderSet.formatOf(event.content().headers()), event.content().payload());
  }
}
