package org.outboxconnect.simulation;

import org.junit.jupiter.api.Tag;

/** Runs the simulation with enough seeds to reach its rare steps. It needs no server. */
@Tag("extended")
class ManySeedsIT extends CdcSimulationTest {

  @Override
  int seeds() {
    return 250;
  }
}
