package org.outboxconnect.it.comparison;

import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.outboxconnect.stack.connect.ConnectorFile;

/** A fault that strikes both sides, and what their operators do about it. Each is used once. */
interface Situation {

  /** Its line in the table. */
  String title();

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
