package org.outboxconnect.bench.inbox;

import com.zaxxer.hikari.HikariDataSource;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Ratio.Better;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.pairing.VoidRunException;
import org.outboxconnect.client.consumer.InboxConsumer;
import org.outboxconnect.client.consumer.InboxListener;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.Wait;

/**
 * What a peer's crash costs: two instances share a backlog, one is killed, and the survivor's rate
 * after the takeover is compared with its rate before the kill.
 */
final class Takeover {

  static final String TOPIC = "takeover.events";

  private static final Figure BEFORE =
      Figure.of(Side.OURS, "survivor_before_events_per_s", "events_per_s");
  private static final Figure AFTER =
      Figure.of(Side.OURS, "survivor_after_events_per_s", "events_per_s");

  private static final int PARTITIONS = ManyPartitions.MANY;
  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final Duration FULL_WINDOW = Duration.ofSeconds(30);

  /** The backlog that lasts for the full window. A smaller one gets a shorter window. */
  private static final int FULL_BACKLOG = 100_000;

  /** The backlog that lasts while the group forms, and while it waits for the killed peer. */
  private static final int LEAST_BACKLOG = 25_000;

  private static final int WARM_UP_EVENTS = 1_000;

  private final InboxServers servers;
  private final int backlog;
  private final Duration window;

  /** Fills the topic. */
  Takeover(InboxServers servers, int events) {
    this.servers = servers;
    backlog = Math.max(events, LEAST_BACKLOG);
    window = FULL_WINDOW.multipliedBy(Math.min(events, FULL_BACKLOG)).dividedBy(FULL_BACKLOG);
    servers.createBacklog(TOPIC, PARTITIONS, backlog);
  }

  List<Line> report() {
    return List.of(
        Ratio.of("survivor_after_vs_before", AFTER, BEFORE, Better.HIGHER).withBar(0.8),
        BEFORE,
        AFTER);
  }

  Map<String, Double> run(String group) throws Exception {
    servers.reset();
    Survivor survivor = new Survivor();
    Map<String, Double> rates;
    try (HikariDataSource pool = servers.newPool(TakeoverPeer.PARALLEL_KEYS + 1);
        InboxConsumer consumer =
            TakeoverPeer.builder(servers.addresses()[0], group, pool).listener(survivor).build();
        ChildProcess peer = servers.startJvm(TakeoverPeer.class, group)) {
      new Thread(consumer::run, "survivor").start();
      rates = measure(survivor, peer);
    }
    long effects = servers.effects();
    if (effects >= backlog || servers.inboxRows() != effects) {
      throw new VoidRunException(
          "%d effects and %d inbox rows for a backlog of %d, which has to outlast the run"
              .formatted(effects, servers.inboxRows(), backlog));
    }
    return rates;
  }

  private Map<String, Double> measure(Survivor survivor, ChildProcess peer) throws Exception {
    Wait.require(
        "both instances at work",
        PATIENCE,
        () ->
            survivor.partitions.get() == PARTITIONS / 2
                && survivor.applied.get() > WARM_UP_EVENTS
                && servers.inboxRows() - survivor.applied.get() > WARM_UP_EVENTS);
    double before = survivor.rateDuring(window.dividedBy(3));
    if (!peer.isAlive() || survivor.partitions.get() != PARTITIONS / 2) {
      throw new VoidRunException("the peer has left the group before it was killed");
    }
    peer.kill();
    Wait.require("the takeover", PATIENCE, () -> survivor.partitions.get() == PARTITIONS);
    return Map.of(BEFORE.key(), before, AFTER.key(), survivor.rateDuring(window));
  }

  /** Counts the survivor's partitions and applied events. */
  private static final class Survivor implements InboxListener {

    private final AtomicInteger partitions = new AtomicInteger();
    private final AtomicInteger applied = new AtomicInteger();

    double rateDuring(Duration time) throws InterruptedException {
      long beginNanos = System.nanoTime();
      int earlier = applied.get();
      Thread.sleep(time.toMillis());
      return (applied.get() - earlier) * 1e9 / (System.nanoTime() - beginNanos);
    }

    @Override
    public void partitionsAssigned(int added) {
      partitions.addAndGet(added);
    }

    @Override
    public void partitionsRevoked(int removed, boolean lost) {
      partitions.addAndGet(-removed);
    }

    @Override
    public void applied(int firstTime, int duplicates, Duration took) {
      applied.addAndGet(firstTime);
    }
  }
}
