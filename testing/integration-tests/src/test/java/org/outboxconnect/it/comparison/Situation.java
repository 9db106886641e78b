package org.outboxconnect.it.comparison;

import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.outboxconnect.it.failure.Aggregate;
import org.outboxconnect.stack.connect.ConnectorFile;

/** A fault that strikes both sides, and what their operators do about it. Each is used once. */
interface Situation {

  /** Which partitions of the affected topic a fault leaves healthy. */
  enum HealthyPartitions {
    ALL,
    /** All but the partition of {@link Service#STRUCK}. */
    OTHERS,
    NONE;

    boolean include(Aggregate aggregate) {
      return aggregate.type().equals(Service.AFFECTED)
          && (this == ALL || (this == OTHERS && !aggregate.equals(Service.STRUCK)));
    }
  }

  /** Its line in the table. It is asked for after the fault, so it can state a measured length. */
  String title();

  default HealthyPartitions healthyPartitions() {
    return HealthyPartitions.ALL;
  }

  /** Runs when the topics exist, before the connectors are created. */
  default void prepare(Trial trial) throws Exception {}

  /** Causes the fault, proves that it has happened, and returns when it has ended. */
  void strike(Trial trial) throws Exception;

  default Map<String, String> affectedTopicSettings() {
    return Map.of();
  }

  /**
   * Changes the connector of each side in the same way.
   *
   * @param folder an empty folder for this side
   */
  default ConnectorFile configure(ConnectorFile connector, Path folder) {
    return connector;
  }

  default Runbook ourRunbook(Trial trial) {
    return Runbook.NONE;
  }

  default Runbook debeziumRunbook(Trial trial) {
    return Runbook.restartFailedTask(trial.debezium());
  }

  /** How long after {@link #strike} the test waits for both sides to catch up. */
  default Duration patience() {
    return GENEROUS;
  }

  /** Further checks, when both sides have caught up or the patience has run out. */
  default void verify(Trial trial) throws Exception {}
}
