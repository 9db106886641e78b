package org.outboxconnect.it.failure;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.it.cdc.CdcPipeline;

/**
 * Operator actions and crashes in shuffled rounds, while services write in all modes. {@code
 * -Dfailure.faults} is their number, and {@code -Dfailure.seed} the seed of the first round. Two
 * test classes take half of them each, so that they can run at the same time.
 */
final class MixedSoak {

  private static final List<OutboxMode> MODES = List.of(OutboxMode.values());
  private static final int FAULTS = Integer.getInteger("failure.faults", 200);

  private MixedSoak() {}

  /** Every kind at least once: about 65 faults. Standbys copy slots from PostgreSQL 17 on. */
  private static List<Fault> round(int major) {
    List<Fault> round = new ArrayList<>(Rewind.all());
    round.removeIf(fault -> major < 17 && ((Rewind) fault).source().name().startsWith("STANDBY"));
    round.addAll(Parked.all(major));
    round.addAll(Spilled.all(major));
    round.addAll(List.of(ServerFault.values()));
    round.addAll(List.of(OperatorFault.values()));
    round.remove(OperatorFault.TASK_RESTARTED);
    round.remove(OperatorFault.TASK_RESTARTED_OFTEN); // takes as long as half a round
    round.addAll(List.of(OperatorAction.values()));
    round.addAll(List.of(OperatorAction.values()));
    round.addAll(
        List.of(
            ServerFault.POSTGRES_KILLED, ServerFault.POSTGRES_RESTARTED, OperatorFault.STOPPED));
    return round;
  }

  /** Runs the even or the odd rounds. */
  static void run(CdcPipeline pipeline, int half) throws Exception {
    int faults = (FAULTS + half) / 2;
    Scenario.prepare(pipeline);
    pipeline.create(Operator.connector(pipeline, Operator.DEFAULT_PRESET));
    long begin = System.nanoTime();
    Map<String, Integer> struck = new TreeMap<>();
    long losses = 0;
    long events = 0;
    int left = faults;
    for (long seed = Plan.seedOr(1000) + half; left > 0; seed += 2) {
      pipeline.run("TRUNCATE transactions");
      Plan plan = Plan.shuffled(seed, MODES, round(pipeline.stack().postgres().major()), left);
      Outcome outcome = Scenario.run(pipeline, "soak-" + seed, plan);
      assertThat(outcome.rolledBack()).isPositive();
      plan.strikes().forEach(strike -> struck.merge(strike.fault().title(), 1, Integer::sum));
      losses += outcome.losses();
      events += outcome.committed();
      left -= plan.strikes().size();
    }
    System.out.printf(
        "[failure] soak on %d: %d faults in %d s, %d events, reported losses %s, faults %s%n",
        pipeline.stack().postgres().major(),
        faults,
        Duration.ofNanos(System.nanoTime() - begin).toSeconds(),
        events,
        losses,
        struck);
  }
}
