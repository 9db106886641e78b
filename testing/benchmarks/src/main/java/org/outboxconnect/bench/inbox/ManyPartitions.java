package org.outboxconnect.bench.inbox;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.outboxconnect.bench.pairing.Figure;
import org.outboxconnect.bench.pairing.Line;
import org.outboxconnect.bench.pairing.Ratio;
import org.outboxconnect.bench.pairing.Ratio.Better;
import org.outboxconnect.bench.pairing.Side;
import org.outboxconnect.bench.pairing.VoidRunException;

/** What many partitions cost: one consumer drains the same backlog from 100 and from 6. */
final class ManyPartitions {

  static final int MANY = 100;

  private static final int FEW = 6;

  private final InboxServers servers;
  private final String name;
  private final int parallelKeys;
  private final int events;
  private final long bytes;
  private final Figure rateOfMany;
  private final Figure rateOfFew;
  private final Figure fetched;
  private final Figure applied;

  /**
   * Fills the two topics.
   *
   * @param name the beginning of each name in the report
   * @param parallelKeys 0 for the default consumer
   */
  ManyPartitions(InboxServers servers, String name, int parallelKeys, int events) {
    this.servers = servers;
    this.name = name;
    this.parallelKeys = parallelKeys;
    this.events = events;
    servers.createBacklog(topic(FEW), FEW, events);
    bytes = servers.createBacklog(topic(MANY), MANY, events);
    rateOfMany = Figure.of(Side.OURS, name + "_100_partitions_events_per_s", "events_per_s");
    rateOfFew = Figure.of(Side.STOCK, name + "_6_partitions_events_per_s", "events_per_s");
    fetched = Figure.of(Side.OURS, name + "_fetched_bytes", "bytes");
    applied = Figure.of(Side.OURS, name + "_applied_bytes", "bytes");
  }

  List<Line> report() {
    return List.of(
        Ratio.of(name + "_100_vs_6_partitions", rateOfMany, rateOfFew, Better.HIGHER).withBar(0.9),
        Ratio.of(name + "_fetched_vs_applied", fetched, applied, Better.LOWER).withBar(1.3),
        rateOfMany,
        rateOfFew,
        fetched,
        applied);
  }

  Map<String, Double> run(Side side, String group) throws Exception {
    servers.reset();
    Map<String, Object> kafka = new HashMap<>(servers.kafka(group));
    kafka.put("metric.reporters", ReceivedBytes.class.getName());
    Drain drain = new Drain(events);
    new WithInbox(servers)
        .runTopic(kafka, topic(side == Side.OURS ? MANY : FEW), drain, parallelKeys);
    if (servers.effects() != events) {
      throw new VoidRunException("%d of %d effects".formatted(servers.effects(), events));
    }
    if (side == Side.STOCK) {
      return Map.of(rateOfFew.key(), drain.eventsPerSecond());
    }
    return Map.of(
        rateOfMany.key(), drain.eventsPerSecond(),
        fetched.key(), ReceivedBytes.ofLatestConsumer(),
        applied.key(), (double) bytes);
  }

  private String topic(int partitions) {
    return "%s-%d.events".formatted(name, partitions);
  }
}
