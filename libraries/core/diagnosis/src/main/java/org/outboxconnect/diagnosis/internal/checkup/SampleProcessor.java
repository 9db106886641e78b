package org.outboxconnect.diagnosis.internal.checkup;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.history.SlotHistory;
import org.outboxconnect.diagnosis.internal.history.SlotPoint;
import org.outboxconnect.diagnosis.internal.history.Unpublished;
import org.outboxconnect.diagnosis.internal.rules.Assessor;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.rules.OutboxRules;
import org.outboxconnect.diagnosis.internal.rules.ReleasedEvents;
import org.outboxconnect.diagnosis.internal.rules.SlotAssessment;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.Lsn;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.status.Look;
import org.outboxconnect.diagnosis.internal.status.OutboxStatus;

/**
 * Turns each sample into a {@link Look}. A sample holds the raw data of one poll of a server. The
 * {@code Look} adds the diagnoses and trends that the monitor shows. Call {@code process} once per
 * sample, in the order of the polls. All slots are recorded and assessed, but the result contains
 * only the slots that {@code isShown} accepts. Not thread-safe.
 */
public final class SampleProcessor {

  private final Predicate<String> isShown;
  private final Assessor assessor;
  private final ServerHistory history;
  private @Nullable Lsn head;
  private long writtenBytes;
  private final ReleasedEvents released = new ReleasedEvents();
  private final OneTableOutboxes oneTable = new OneTableOutboxes();

  /** Creates a processor that shows only the slots whose names {@code isShown} accepts. */
  public SampleProcessor(Predicate<String> isShown, Assessor assessor, ServerHistory history) {
    this.isShown = isShown;
    this.assessor = assessor;
    this.history = history;
  }

  /**
   * The result of processing a sample.
   *
   * @param look the data to show
   * @param events the changes that the sample revealed, such as the promotion of a standby, each
   *     with a description
   */
  public record Result(Look look, Map<ServerHistory.Event, String> events) {}

  /** The history of all samples so far. */
  public ServerHistory history() {
    return history;
  }

  /** Adds a sample to the history, and assesses it. */
  public Result process(ServerSample polled, Duration took) {
    if (!polled.isPostgres()) {
      return process(polled, took, List.of(), Map.of());
    }
    ServerSample sample = oneTable.addTo(polled);
    Map<ServerHistory.Event, String> events = history.add(sample);
    count(sample.position().head(), events.containsKey(ServerHistory.Event.HISTORY_DROPPED));
    return process(sample, took, assessor.assess(sample, history), events);
  }

  private Result process(
      ServerSample sample,
      Duration took,
      List<SlotAssessment> assessed,
      Map<ServerHistory.Event, String> events) {
    List<SlotAssessment> slots =
        assessed.stream().filter(slot -> isShown.test(slot.slot())).toList();
    ServerSample shown =
        sample.withSlots(
            sample.slots().stream().filter(slot -> isShown.test(slot.name())).toList());
    List<OutboxStatus> outboxes =
        sample.outboxes().stream()
            .filter(outbox -> outbox.slots().isEmpty() || outbox.slots().stream().anyMatch(isShown))
            .map(outbox -> status(outbox, assessed, sample))
            .toList();
    return new Result(
        new Look(shown, slots, trends(shown), outboxes, writtenBytes, took, assessor.commands()),
        events);
  }

  /**
   * Adds the WAL written since the previous sample to the total.
   *
   * @param now the end of the WAL in the current sample
   * @param broken true if the history has just been discarded, for example because the server was
   *     restored or replaced. The previous sample then cannot be compared with the current one, so
   *     nothing is added.
   */
  private void count(Lsn now, boolean broken) {
    Lsn before = head;
    if (before != null && !broken) {
      writtenBytes += Math.max(0, now.minus(before));
    }
    head = now;
  }

  private Map<String, List<SlotPoint>> trends(ServerSample shown) {
    return shown.slots().stream()
        .map(SlotSample::name)
        .collect(Collectors.toMap(Function.identity(), this::trend));
  }

  private List<SlotPoint> trend(String slot) {
    return history.slot(slot).map(SlotHistory::points).orElse(List.of());
  }

  /**
   * Diagnoses an outbox. If this poll could not read the outbox's status, {@code outbox} holds the
   * status from an earlier poll. The result then has the diagnoses for that outdated status, but
   * omits the age of the oldest unpublished event.
   */
  private OutboxStatus status(
      OutboxSample outbox, List<SlotAssessment> slots, ServerSample sample) {
    boolean outdated = sample.discovery().outboxes().hasFailed();
    SlotHistory moves =
        Optional.ofNullable(outbox.watch().slot()).flatMap(history::slot).orElse(null);
    ConnectSample connector =
        outbox.slots().size() == 1 ? sample.connectors().get(outbox.slots().get(0)) : null;
    OutboxRules rules =
        new OutboxRules(
            outbox,
            Unpublished.oldest(outbox, moves).orElse(null),
            slots.stream().filter(slot -> sample.outboxesOf(slot.slot()).contains(outbox)).toList(),
            assessor.thresholds(),
            connector,
            assessor.commands().of(connector));
    if (outdated && outbox.progress().isPresent()) {
      return new OutboxStatus(outbox, null, true, rules.diagnoses());
    }
    List<Diagnosis> diagnoses = released.without(outbox, rules.diagnoses());
    return new OutboxStatus(outbox, rules.oldest(), false, diagnoses);
  }
}
