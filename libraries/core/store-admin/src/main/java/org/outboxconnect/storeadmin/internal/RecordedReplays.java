package org.outboxconnect.storeadmin.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNullElse;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Line;

/**
 * Runs replays, which send published events again, through {@link OutboxAdmin#replay}.
 *
 * <p>A <i>command</i> is an operator's request for a replay. A command has a <i>label</i>, which is
 * a string that describes the selected events. Two requests count as the same command if they have
 * the same label and are meant for the same consumer. Each replay that a command starts is a
 * <i>run</i> of that command.
 *
 * <p>This class records the history of the replays in one string that the store keeps. The history
 * has a line for each of the last 500 commands, newest first. Each line describes the latest run of
 * its command.
 */
public final class RecordedReplays implements Replays {
  private static final int MAX_COMMANDS = 500;
  private static final long SAVE_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final String RUNNING = "running";
  private static final OutboxAdmin.Selection NO_SELECTION =
      new OutboxAdmin.Selection(null, null, null, null, null, null);

  /**
   * One line of the history. The command's label and the criteria that select its events can be
   * long, so the line contains them only while the replay is running.
   *
   * <p>{@code rate} is the maximum number of events that the replay sends per second. A line lacks
   * this field, and the one for follow-up events, if an earlier release of Outbox Connect has
   * written the line.
   */
  private record Entry(
      UUID command, Run run, OutboxAdmin.Selection events, @Nullable Integer rate) {

    static Entry decode(String text) {
      Line line = new Line(text);
      UUID command = UUID.fromString(line.text());
      String id = line.text();
      String state = line.text();
      String label = line.optional().orElse(null);
      String consumer = line.optional().orElse(null);
      long total = line.number();
      long sent = line.number();
      Instant start = line.time();
      OutboxAdmin.Selection events =
          new OutboxAdmin.Selection(
              line.optional().map(ids -> List.of(ids.split(",", -1))).orElse(null),
              line.optional().orElse(null),
              line.optional().orElse(null),
              line.optional().orElse(null),
              line.optional().map(Instant::parse).orElse(null),
              line.optional().map(Instant::parse).orElse(null));
      Integer rate = line.hasMore() ? line.optional().map(Integer::valueOf).orElse(null) : null;
      String followUps = line.hasMore() ? line.optional().orElse(null) : null;
      Run run = new Run(id, state, label, consumer, total, sent, start, followUps);
      return new Entry(command, run, events, rate);
    }

    String encode() {
      String label = isRunning(run) ? run.selection() : null;
      OutboxAdmin.Selection kept = isRunning(run) ? events : NO_SELECTION;
      String ids = kept.ids() == null ? null : String.join(",", kept.ids());
      return String.join(
          " ",
          Line.of(command, run.id(), run.state(), label, run.forConsumer(), run.events()),
          Line.of(run.sent(), run.startedAt(), ids, kept.aggregateType(), kept.aggregateId()),
          Line.of(kept.eventType(), kept.since(), kept.until(), rate, run.followUps()));
    }
  }

  private final OutboxAdmin outbox;
  private final Supplier<Optional<String>> read;
  private final Consumer<String> write;
  private OutboxAdmin.@Nullable Replay sending;
  private long nextSaveNanos = System.nanoTime();

  /**
   * Creates the object that runs the replays of an outbox. It loads the history with {@code read},
   * and saves the history with {@code write}.
   */
  public RecordedReplays(
      OutboxAdmin outbox, Supplier<Optional<String>> read, Consumer<String> write) {
    this.outbox = outbox;
    this.read = read;
    this.write = write;
  }

  @Override
  public Optional<Run> running() {
    return history().map(Entry::run).filter(RecordedReplays::isRunning).findFirst();
  }

  @Override
  public Optional<Run> latest(String label, @Nullable String consumer) {
    UUID command = command(label, consumer);
    return history().filter(entry -> entry.command.equals(command)).map(Entry::run).findFirst();
  }

  /**
   * {@inheritDoc}
   *
   * <p>The new run normally has an ID that is derived from the command. The ID is random instead if
   * {@code again} is true, or if the history already has a run of the command.
   *
   * <p>The derived ID lets the new run continue a replay that is missing from the history. Suppose
   * that an earlier release of Outbox Connect has started the same command without recording the
   * run. That release has derived the same ID. {@link OutboxAdmin#replay} leaves out the events
   * that were already sent under an ID, so the new run sends only the remaining events.
   */
  @Override
  public Prepared prepare(
      OutboxAdmin.Selection events, String label, @Nullable Target target, boolean again) {
    String consumer = target == null ? null : target.consumer();
    String followUps = target == null ? null : target.followUps();
    UUID command = command(label, consumer);
    UUID derived = "drop".equals(followUps) ? command(label + "\0drop", consumer) : command;
    UUID id = again || latest(label, consumer).isPresent() ? UUID.randomUUID() : derived;
    OutboxAdmin.Replay replay = outbox.replay(events, id, target);
    Instant now = Instant.now();
    Map<String, Long> counts = replay.remaining();
    long total = counts.values().stream().mapToLong(Long::longValue).sum();
    return new Prepared(
        counts,
        replay.rows(),
        replay.discarded(),
        replay.sent(),
        () -> {
          Run run =
              new Run(
                  id.toString(),
                  RUNNING,
                  label,
                  consumer,
                  total + replay.sent(),
                  replay.sent(),
                  now,
                  followUps);
          save(new Entry(command, run, events, null));
          sending = replay;
          return run;
        });
  }

  @Override
  public Rows unsent(Run run) {
    return resume(run).rows();
  }

  @Override
  public Optional<Integer> rate(Run run) {
    return entry(run).map(Entry::rate);
  }

  @Override
  public void recordRate(Run run, int rate) {
    entry(run).ifPresent(old -> save(new Entry(old.command, old.run, old.events, rate)));
  }

  /**
   * {@inheritDoc}
   *
   * <p>The count of sent events can be too low while the replay runs, because it is saved only once
   * a second, and because another process may send some of the events.
   */
  @Override
  public Run advance(Run run, int limit) {
    long sent = run.sent();
    if (sending == null) {
      sending = resume(run);
      sent = Math.max(sent, sending.sent());
    }
    int taken = sending.advance(limit);
    if (taken == 0) {
      return end(with(run, RUNNING, sent), "completed");
    }
    Run next = with(run, RUNNING, sent + taken);
    return System.nanoTime() - nextSaveNanos < 0 ? next : update(next);
  }

  private Run end(Run run, String state) {
    boolean isCounted =
        run.sent() >= run.events()
            || running().filter(each -> each.id().equals(run.id())).isEmpty();
    return update(
        with(run, state, isCounted ? run.sent() : Math.max(run.sent(), resume(run).sent())));
  }

  /**
   * Prepares a recorded replay again, so that it can continue. The replay does not include the
   * events that were written after it first started.
   */
  private OutboxAdmin.Replay resume(Run run) {
    Entry entry = entry(run).orElseThrow();
    OutboxAdmin.Selection all = entry.events;
    Instant start = entry.run.startedAt();
    Instant until = all.until() == null || all.until().isAfter(start) ? start : all.until();
    return outbox.replay(
        new OutboxAdmin.Selection(
            all.ids(), all.aggregateType(), all.aggregateId(), all.eventType(), all.since(), until),
        UUID.fromString(entry.run.id()),
        entry.run.target());
  }

  @Override
  public Run cancel(Run run) {
    return end(run, "cancelled");
  }

  /**
   * Saves a replay's progress, and returns the saved state. If another process has ended the
   * replay, for example by cancelling it, the replay stays ended.
   */
  private Run update(Run run) {
    Entry stored = entry(run).orElse(null);
    if (stored == null) {
      return run;
    }
    Run next =
        isRunning(stored.run)
            ? run
            : with(run, stored.run.state(), Math.max(run.sent(), stored.run.sent()));
    save(new Entry(stored.command, next, stored.events, stored.rate));
    return next;
  }

  private void save(Entry entry) {
    write.accept(
        Stream.concat(Stream.of(entry), history().filter(old -> !old.command.equals(entry.command)))
            .limit(MAX_COMMANDS)
            .map(Entry::encode)
            .collect(Collectors.joining("\n")));
    nextSaveNanos = System.nanoTime() + SAVE_NANOS;
  }

  private Stream<Entry> history() {
    return read.get().stream().flatMap(String::lines).map(Entry::decode);
  }

  private Optional<Entry> entry(Run run) {
    return history().filter(entry -> entry.run.id().equals(run.id())).findFirst();
  }

  private static UUID command(String label, @Nullable String consumer) {
    return UUID.nameUUIDFromBytes(
        (label + "\0" + requireNonNullElse(consumer, "")).getBytes(UTF_8));
  }

  private static boolean isRunning(Run run) {
    return run.state().equals(RUNNING);
  }

  private static Run with(Run run, String state, long sent) {
    return new Run(
        run.id(),
        state,
        run.selection(),
        run.forConsumer(),
        run.events(),
        sent,
        run.startedAt(),
        run.followUps());
  }
}
