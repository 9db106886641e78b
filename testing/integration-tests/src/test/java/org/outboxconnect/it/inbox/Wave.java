package org.outboxconnect.it.inbox;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.outboxconnect.it.inbox.Journal.Entry;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.Wait;

/**
 * Some consumers that share a process and its three lives: the first one ends by SIGKILL when a
 * third of them stand at a gate, the others wherever they are; the second one when all stand at a
 * gate or have nothing left; the third one goes on to the end.
 */
final class Wave {

  private static final Duration PATIENCE = Duration.ofMinutes(5);
  private static final Duration BETWEEN_LOOKS = Duration.ofMillis(200);
  private static final int SHARE_AT_GATES = 3;

  private final InboxStack stack;
  private final String name;
  private final List<Subject> subjects;
  private final List<Subject> controls;
  private final WayBack wayBack;
  private final Map<Subject, Integer> struck = new HashMap<>();
  private Map<String, Integer> stopsBefore = Map.of();
  private int kills;
  private long lastLook = System.nanoTime();

  /**
   * @param controls how many of the seeds are also consumed without an inbox
   */
  Wave(InboxStack stack, String name, List<Long> seeds, int controls) {
    this.stack = stack;
    this.name = name;
    this.subjects = seeds.stream().map(seed -> new Subject(name, seed, true)).toList();
    this.controls =
        seeds.stream().limit(controls).map(seed -> new Subject(name, seed, false)).toList();
    this.wayBack = new WayBack(stack);
  }

  /** Runs it and throws what is wrong with the first plan that isn't carried out as promised. */
  List<Proof> run() throws Exception {
    stack.topics().create(Subject.deadLetterTopic(name), 2);
    stack.topics().write(subjects);
    kill(startLife(true), () -> atGates() * SHARE_AT_GATES >= all().size());
    ChildProcess second = startLife(true);
    wayBack.redriveWhileConsuming(subjects);
    kill(second, this::allStandStill);
    ChildProcess last = startLife(false);
    await(last, "the end of all topics", () -> allWereRebalanced() && areAtTheEnd(all()));
    assertThat(last.stop(PATIENCE)).as("consumers end in an orderly way").isTrue();
    wayBack.redriveAll(subjects);
    judge();
    return Proof.of(stack.journal(), name, subjects, struck);
  }

  private ChildProcess startLife(boolean stopsAtGates) {
    List<String> names = all().stream().map(Subject::name).toList();
    return stack.startConsumers("%s-life-%d".formatted(name, kills + 1), stopsAtGates, names);
  }

  private List<Subject> all() {
    return Stream.concat(subjects.stream(), controls.stream()).toList();
  }

  private void kill(ChildProcess process, Callable<Boolean> moment) throws Exception {
    await(process, "the moment of kill " + (kills + 1), moment);
    process.kill();
    assertThat(process.isAlive()).isFalse();
    assertThat(process.exitCode()).hasValue(128 + 9);
    kills++;
    stopsBefore = stack.journal().counts(name, Entry.GATE);
    stack
        .topics()
        .lags(subjects)
        .forEach((subject, lag) -> struck.merge(subject, lag > 0 ? 1 : 0, Integer::sum));
  }

  private void await(ChildProcess process, String what, Callable<Boolean> condition)
      throws Exception {
    boolean came =
        Wait.until(
            PATIENCE, () -> isTimeToLook() && (failed() || !process.isAlive() || condition.call()));
    if (!came || failed() || !process.isAlive()) {
      throw new AssertionError(
          "Waited in vain for %s in wave %s: lags %s, members that failed %s, process alive: %s"
              .formatted(
                  what,
                  name,
                  lagging(),
                  stack.journal().counts(name, Entry.MEMBER_FAILED),
                  process.isAlive()));
    }
  }

  /** A look costs the consumers' processor time. */
  private boolean isTimeToLook() {
    long now = System.nanoTime();
    boolean isTime = now - lastLook >= BETWEEN_LOOKS.toNanos();
    lastLook = isTime ? now : lastLook;
    return isTime;
  }

  private boolean failed() throws Exception {
    Map<String, Integer> failed = stack.journal().counts(name, Entry.MEMBER_FAILED);
    return subjects.stream().anyMatch(subject -> failed.containsKey(subject.name()));
  }

  private List<String> lagging() throws Exception {
    return stack.topics().lags(all()).entrySet().stream()
        .filter(entry -> entry.getValue() != 0)
        .map(entry -> "%s=%d".formatted(entry.getKey().name(), entry.getValue()))
        .sorted()
        .toList();
  }

  private long atGates() throws Exception {
    Map<String, Integer> stops = stack.journal().counts(name, Entry.GATE);
    return all().stream().filter(subject -> stops.containsKey(subject.name())).count();
  }

  /** Whoever doesn't stand at a gate has nothing left. */
  private boolean allStandStill() throws Exception {
    Map<String, Integer> stops = stack.journal().counts(name, Entry.GATE);
    return areAtTheEnd(
        all().stream()
            .filter(subject ->
                stops.getOrDefault(subject.name(), 0)
                    <= stopsBefore.getOrDefault(subject.name(), 0))
            .toList());
  }

  private boolean areAtTheEnd(List<Subject> some) throws Exception {
    return stack.topics().lags(some).values().stream().allMatch(lag -> lag == 0);
  }

  private boolean allWereRebalanced() throws Exception {
    Map<String, Integer> rebalances = stack.journal().counts(name, Entry.REBALANCE);
    return subjects.stream().allMatch(subject -> rebalances.containsKey(subject.name()));
  }

  private void judge() throws Exception {
    for (Subject subject : subjects) {
      assertThat(verdict(subject).fault()).as("%s", subject.plan()).isEmpty();
    }
    for (Subject control : controls) {
      assertThat(verdict(control))
          .as("without an inbox: %s", control.plan())
          .matches(Verdict::hasDoubleEffect, "has double effects");
    }
  }

  private Verdict verdict(Subject subject) throws Exception {
    return new Verdict(subject.plan(), stack.journal().effects(subject.name()));
  }
}
