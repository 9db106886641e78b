package org.outboxconnect.client.consumer.internal.pruning;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.consumer.InboxPruner;
import org.outboxconnect.client.consumer.InboxSource;
import org.outboxconnect.client.consumer.PruneReason;
import org.outboxconnect.client.consumer.PruneReason.Kind;
import org.outboxconnect.client.consumer.internal.pruning.LogModel.Entry;

/**
 * The rules of {@link InboxPruner} against a model of a log and of a consumer that is late, crashes
 * and gets repeats: 500 of them, by seed. A tick of the model is a millisecond.
 */
class RedeliveryModelTest {

  private static final int SEEDS = 500;
  private static final long END = 300;

  private int deletable;
  private int deletableByOffsets;
  private int behind;
  private int wouldComeAgain;

  @Test
  void should_let_no_message_come_again_when_the_rules_allow_to_prune() {
    for (int seed = 0; seed < SEEDS; seed++) {
      new World(seed).run();
    }

    assertThat(deletable).as("messages that went by the life of the topic").isGreaterThan(1_000);
    assertThat(deletableByOffsets).as("that went by the offsets").isGreaterThan(1_000);
    assertThat(behind).as("groups that were behind").isGreaterThan(1_000);
    // The control: the check that comes to mind first.
    assertThat(wouldComeAgain).as("with keep above retention.ms alone").isGreaterThan(100);
  }

  /** One log, one consumer, one inbox. */
  private final class World {

    private final String name;
    private final Random random;
    private final TopicSettings settings;
    private final long ahead;
    private final long repeats;
    private final LogModel log;
    private final Map<Integer, Long> receivedAt = new HashMap<>();
    private long position;
    private long committed = -1;
    private int ids;

    World(int seed) {
      name = "seed " + seed;
      random = new Random(seed);
      long retention = random.nextInt(40);
      long segment = 1L + random.nextInt(40);
      ahead = random.nextInt(10);
      repeats = random.nextInt(10);
      settings =
          new TopicSettings(
              "delete",
              Optional.of(Duration.ofMillis(retention)),
              Duration.ofMillis(segment),
              Optional.of(Duration.ofMillis(ahead)),
              Duration.ofMillis(1L + random.nextInt(5)));
      log = new LogModel(retention, segment);
    }

    void run() {
      long checkInterval = settings.checkInterval().toMillis();
      for (long now = 0; now < END; now++) {
        if (now % checkInterval == 0) {
          log.deleteOld(now);
        }
        produce(now);
        consume(now);
        if (random.nextInt(4) == 0) {
          byLife(now);
          byOffsets(now);
        }
      }
    }

    private void produce(long now) {
      if (random.nextInt(3) == 0) {
        // A service may date its events as it likes, but not far into the future.
        log.append(ids++, now + ahead - random.nextInt(random.nextBoolean() ? 80 : 5));
      }
      if (random.nextInt(20) == 0) {
        receivedAt.entrySet().stream()
            .filter(handled -> now - handled.getValue() <= repeats)
            .findFirst()
            .ifPresent(handled -> log.append(handled.getKey(), now + ahead));
      }
    }

    private void consume(long now) {
      boolean away = now / 50 % 2 == 1 && random.nextInt(10) > 0;
      for (int i = 0; i < 3 && !away; i++) {
        log.readable().stream()
            .filter(entry -> entry.offset() >= position)
            .findFirst()
            .ifPresent(entry -> {
              receivedAt.putIfAbsent(entry.id(), now);
              position = entry.offset() + 1;
            });
      }
      if (random.nextInt(4) == 0) {
        committed = position;
      } else if (random.nextInt(10) == 0) {
        position = Math.max(committed, 0); // it crashed, and gets again what it hadn't committed
      }
    }

    /** Whatever becomes of the offsets. */
    private void byLife(long now) {
      Duration life = settings.life().orElseThrow();
      Duration keep = life.plusMillis(repeats);
      assertThat(reasons(keep, List.of())).isEmpty();
      assertThat(reasons(keep.minusMillis(1), List.of()))
          .extracting(PruneReason::kind)
          .contains(Kind.OFFSETS_SET_BACK);
      Set<Integer> old = handledBefore(now - keep.toMillis());
      deletable += old.size();
      assertThat(readable(old, 0)).as(name).isEmpty();

      long retention = settings.retention().orElseThrow().toMillis();
      wouldComeAgain += readable(handledBefore(now - retention - 1), 0).size();
    }

    /** With a topic that keeps records for longer, as long as nobody sets offsets back. */
    private void byOffsets(long now) {
      long keep = 1L + random.nextInt(30);
      long cutoff = now - keep;
      long youngFrom = cutoff + ahead + repeats;
      PartitionOffsets partition =
          new PartitionOffsets(
              0,
              log.start(),
              log.end(),
              committed < 0 ? OptionalLong.empty() : OptionalLong.of(committed),
              log.readable().stream()
                  .filter(entry -> entry.timestamp() >= youngFrom)
                  .mapToLong(Entry::offset)
                  .findFirst());
      boolean refused =
          reasons(Duration.ofMillis(keep), List.of(partition)).stream()
              .anyMatch(reason -> reason.kind() != Kind.OFFSETS_SET_BACK);
      behind += refused ? 1 : 0;
      if (!refused) {
        Set<Integer> old = handledBefore(cutoff);
        deletableByOffsets += old.size();
        long next = committed < 0 ? log.start() : committed;
        assertThat(readable(old, next)).as(name).isEmpty();
      }
    }

    private List<PruneReason> reasons(Duration keep, List<PartitionOffsets> partitions) {
      InboxSource source = new InboxSource("shipping", "shipping", Set.of("orders"), "earliest");
      PruneTerms terms = new PruneTerms(keep, Duration.ofMillis(repeats), false, true);
      return Redelivery.reasons(
          source, new TopicFacts("orders", settings, partitions, Optional.empty()), terms);
    }

    private Set<Integer> handledBefore(long moment) {
      return receivedAt.entrySet().stream()
          .filter(handled -> handled.getValue() < moment)
          .map(Map.Entry::getKey)
          .collect(Collectors.toSet());
    }

    private List<Entry> readable(Set<Integer> among, long from) {
      return log.readable().stream()
          .filter(entry -> entry.offset() >= from && among.contains(entry.id()))
          .toList();
    }
  }
}
