package org.outboxconnect.monitor.internal.connect;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.connect.TimeLeft;
import org.outboxconnect.diagnosis.internal.rules.SlotAssessment;
import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;

/**
 * Polls the Kafka Connect connectors that read from one database server, and restarts their failed
 * tasks. Only the thread that polls that server may use this class.
 */
public final class SlotConnectors {

  /**
   * How long {@link #read()} waits for Kafka Connect. A response that arrives later is used by the
   * next call.
   */
  private static final Duration TIMEOUT = Duration.ofSeconds(3);

  private final String server;
  private final List<ClusterWatch> clusters;
  private long slotsRead = System.nanoTime();

  SlotConnectors(String server, List<ClusterWatch> clusters) {
    this.server = server;
    this.clusters = clusters;
  }

  /** Starts polling the connectors, without waiting. */
  public void ask() {
    for (ClusterWatch cluster : clusters) {
      Future<?> _ = cluster.poll(server);
    }
  }

  /**
   * Polls the connectors like {@link #read()}, but first passes {@code sample} to each {@link
   * ClusterWatch}. The sample is the data that was just read from the database server.
   *
   * <p>A {@code ClusterWatch} polls one Connect cluster. It needs the sample if a connector's
   * settings do not show which database the connector reads. The watch then compares the
   * connector's offset with the slots in the sample, to find out whether the connector reads this
   * server.
   */
  public Map<String, ConnectSample> read(ServerSample sample) {
    clusters.forEach(cluster -> cluster.compareWith(server, sample));
    return read();
  }

  /**
   * Polls the connectors, and waits at most three seconds. If Kafka Connect has not answered by
   * then, this method returns the states from an earlier poll.
   *
   * <p>A state from an earlier poll is returned without the connector's offset, because that offset
   * could cause a false warning. The monitor warns of skipped events if a slot is ahead of its
   * connector's offset. The connector may have advanced both its offset and the slot after the
   * earlier poll. The slot is then ahead of the old offset, although nothing was skipped.
   *
   * @return the polled state of each connector, by slot name. A state that is more than three poll
   *     intervals old is left out.
   */
  public Map<String, ConnectSample> read() {
    slotsRead = System.nanoTime();
    TimeLeft time = TimeLeft.of(TIMEOUT);
    List<Future<?>> polls = clusters.stream().<Future<?>>map(one -> one.poll(server)).toList();
    polls.forEach(poll -> await(poll, time));
    Map<String, ConnectSample> samples = new HashMap<>();
    for (ClusterWatch.Result result :
        clusters.stream().flatMap(one -> one.results(server)).toList()) {
      String slot = result.slot();
      if (slot != null && result.reading() instanceof Reading.Known<ConnectSample> known) {
        ConnectSample sample =
            isCurrent(result) ? known.found() : known.found().withCommitted(null);
        samples.merge(slot, sample, SlotConnectors::withRival);
      }
    }
    return samples;
  }

  private static void await(Future<?> poll, TimeLeft time) {
    try {
      poll.get(time.nanos(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException | ExecutionException late) {
      return; // The poll is late or has failed, so the previous poll's result is used.
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean isCurrent(ClusterWatch.Result result) {
    return result.started() - slotsRead >= 0;
  }

  private static ConnectSample withRival(ConnectSample first, ConnectSample other) {
    Set<String> rivals = new HashSet<>(first.rivals());
    rivals.add(other.connector());
    return first.withRivals(rivals);
  }

  /**
   * Restarts the connectors' failed tasks if restarts are enabled, the backoff has passed, and a
   * restart cannot skip events.
   *
   * @param slots the monitor's newest assessment of each slot. A restart could skip events if the
   *     connector's slot is unknown, missing or lost, or does not match the connector's offset
   */
  public void judged(List<SlotAssessment> slots) {
    for (ClusterWatch cluster : clusters) {
      for (ClusterWatch.Result result : cluster.results(server).filter(this::isCurrent).toList()) {
        Optional<String> objection =
            result.polling() ? Optional.empty() : objection(result.slot(), slots);
        result.reading().value().ifPresent(sample -> cluster.restartIfDue(sample, objection));
      }
    }
  }

  private static Optional<String> objection(@Nullable String slot, List<SlotAssessment> slots) {
    SlotAssessment found =
        slots.stream().filter(each -> each.slot().equals(slot)).findFirst().orElse(null);
    if (found == null || found.sample() == null) {
      return Optional.of(
          slot == null ? "its slot is unknown" : "slot [%s] is missing".formatted(slot));
    }
    if (found.judgement(Verdict.SLOT_LOST).isPresent()) {
      return Optional.of("slot [%s] is lost".formatted(slot));
    }
    return found
        .judgement(Verdict.GAP)
        .map(gap -> "slot [%s] does not match the connector's offset".formatted(slot));
  }
}
