package org.outboxconnect.it.inbox;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.ToIntFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.outboxconnect.testing.RequiredTool;

/**
 * Consumers with an inbox under repeats, failures, rebalances and SIGKILL, each after a plan of its
 * own. {@code -Dinbox.seed=…} runs one plan, {@code -Dinbox.seeds=…} so many from the first on.
 */
@Tag("extended")
@Timeout(value = 60, unit = TimeUnit.MINUTES)
class InboxModelIT {

  private static final int WAVE = 50;
  private static final int CONTROLS = 2;
  private static final Path LOGS = Path.of("target", "inbox-logs");

  @AutoClose private InboxStack stack;

  @Test
  void should_have_each_effect_once_and_in_order_in_12_plans() throws Exception {
    stack = new InboxStack(false);
    run("ci", 1, 12);
  }

  @Test
  @Tag("soak")
  @RequiredTool("mysqld")
  void should_have_each_effect_once_and_in_order_in_50_plans_on_mysql() throws Exception {
    stack = new InboxStack(true);
    run("mysql", 1, 50);
  }

  @Test
  @Tag("soak")
  void should_have_each_effect_once_and_in_order_in_500_plans() throws Exception {
    stack = new InboxStack(false);
    run("soak", 1001, 500);
  }

  private void run(String name, long first, int number) throws Exception {
    long begin = System.nanoTime();
    List<Long> seeds = seeds(first, number);
    List<Proof> proofs = runInWaves(name, seeds);
    System.out.printf(
        "inbox model: %d plans in %d s; for each plan, least and sum: kills %s, repeats %s, batches"
            + " with repeats %s, overtaken %s, failures %s, rebalances %s, redriven %s%n",
        proofs.size(),
        TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin),
        text(proofs, Proof::kills),
        text(proofs, Proof::repeats),
        text(proofs, Proof::repeatsSeen),
        text(proofs, Proof::overtaken),
        text(proofs, Proof::failures),
        text(proofs, Proof::rebalances),
        text(proofs, Proof::redriven));
    assertThat(proofs)
        .hasSize(seeds.size())
        .allMatch(Proof::isComplete)
        .anyMatch(proof -> proof.overtaken() > 0);
  }

  private List<Proof> runInWaves(String name, List<Long> seeds) throws Exception {
    List<Proof> proofs = new ArrayList<>();
    try {
      for (int from = 0; from < seeds.size(); from += WAVE) {
        List<Long> some = seeds.subList(from, Math.min(seeds.size(), from + WAVE));
        proofs.addAll(new Wave(stack, "%s-%d".formatted(name, from / WAVE), some, CONTROLS).run());
      }
      return proofs;
    } finally {
      if (proofs.size() < seeds.size()) {
        stack.copyLogsTo(LOGS.resolve(name));
      }
    }
  }

  private static List<Long> seeds(long first, int number) {
    Long only = Long.getLong("inbox.seed");
    return only != null
        ? List.of(only)
        : LongStream.range(first, first + Integer.getInteger("inbox.seeds", number))
            .boxed()
            .toList();
  }

  private static String text(List<Proof> proofs, ToIntFunction<Proof> value) {
    return "%d/%d"
        .formatted(
            proofs.stream().mapToInt(value).min().orElseThrow(),
            proofs.stream().mapToInt(value).sum());
  }
}
