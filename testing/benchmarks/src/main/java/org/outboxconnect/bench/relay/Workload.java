package org.outboxconnect.bench.relay;

/** What can be asked of any running relay, ours or another library's. */
public interface Workload {

  /** Writes at a steady rate, or as near to it as a cold JVM can, and measures nothing. */
  void warmUp(int events, int perSecond) throws Exception;

  /** Writes at a steady rate and waits until all of it has arrived. */
  Latency latency(int events, int perSecond) throws Exception;

  /** Events per second of a drained backlog. */
  double drainThroughput(int backlog) throws Exception;
}
