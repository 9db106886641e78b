package org.outboxconnect.it.failure;

/** Something that breaks, and after which every committed event has to arrive all the same. */
sealed interface Fault
    permits BadRows,
        ClusterFault,
        Interleaved,
        LeaderKilled,
        OperatorAction,
        OperatorFault,
        Parked,
        PollingFault,
        Promoted,
        RelayChange,
        Rewind,
        ServerFault,
        Spilled,
        StandbyAway {

  /** The fault's name in a printed plan. */
  String title();

  /**
   * Does it while the writers go on, puts right what somebody has to put right, and returns what
   * shows that it happened.
   */
  String strike(Scenario scenario) throws Exception;
}
