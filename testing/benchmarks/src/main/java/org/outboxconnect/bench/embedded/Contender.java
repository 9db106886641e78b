package org.outboxconnect.bench.embedded;

import org.outboxconnect.bench.relay.Workload;

/** A relay that is started for each measurement, on an empty table and a new topic. */
interface Contender {

  /** Of every topic. */
  int PARTITIONS = 3;

  /**
   * Starts the relay, measures and stops it.
   *
   * @param name never used before
   */
  <T> T measure(String name, Measurement<T> measurement) throws Exception;

  /** What is asked of the running relay. */
  interface Measurement<T> {
    T of(Workload relay) throws Exception;
  }
}
