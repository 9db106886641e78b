package org.outboxconnect.bench.relay;

import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.stack.EmbeddedStack;

/** One relay from its start to its end, and what is measured between. */
public final class RelayRun {

  /** Enough for the rate at which latency is measured, when a commit takes a few milliseconds. */
  public static final int WRITERS = 4;

  private final EmbeddedStack stack;
  private final RelaySide side;
  private final String connectorName;
  private final RelayControl control;
  private final int partitions;

  /**
   * A run of a connector, with one partition.
   *
   * @param connectorName never used before: Connect keeps offsets by it
   */
  public RelayRun(EmbeddedStack stack, RelaySide side, String connectorName) {
    this(stack, side, connectorName, new ConnectorControl(stack, side, connectorName), 1);
  }

  /** A run of any relay that reads what the side writes. */
  public RelayRun(
      EmbeddedStack stack,
      RelaySide side,
      String connectorName,
      RelayControl control,
      int partitions) {
    this.control = control;
    this.partitions = partitions;
    this.stack = stack;
    this.side = side;
    this.connectorName = connectorName;
  }

  public <T> T measure(Measurement<T> measurement) throws Exception {
    side.reset(stack.postgres());
    String topic = side.topic(connectorName);
    stack.broker().createTopic(topic, partitions);
    List<Connection> connections = new ArrayList<>();
    try (TopicReader reader =
        new TopicReader(stack.broker().bootstrapServers(), topic, partitions)) {
      for (int i = 0; i < WRITERS; i++) {
        connections.add(side.connect(stack.postgres()));
      }
      control.start();
      side.awaitActive(stack.postgres());
      return measurement.of(
          new RunningRelay(stack, side, control, connectorName, connections, reader));
    } finally {
      for (Connection connection : connections) {
        connection.close();
      }
      control.remove();
      side.clean(stack.postgres());
    }
  }

  /** What is asked of a running connector. */
  public interface Measurement<T> {
    T of(RunningRelay relay) throws Exception;
  }
}
