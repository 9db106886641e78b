package org.outboxconnect.connect;

import java.time.Duration;
import java.util.concurrent.atomic.LongAdder;
import org.outboxconnect.relay.RelayListener;
import org.outboxconnect.smt.internal.plugin.PluginCounters;

/**
 * The counters of a polling task. They last as long as the task, across all its database sessions.
 */
final class RelayCounters implements RelayListener {

  final PluginCounters all = new PluginCounters();

  private final LongAdder sent =
      all.counter("events-sent-total", "Events passed to Connect, including retries");
  private final LongAdder published =
      all.counter("events-published-total", "Events that the broker has acknowledged");
  private final LongAdder refused =
      all.counter("events-refused-total", "Send attempts that Kafka rejected or an SMT dropped");
  private final LongAdder parked =
      all.counter("events-parked-total", "Events that were parked; see outboxctl parked list");
  private final LongAdder sessions =
      all.counter(
          "sessions-opened-total", "Database sessions opened; an increase means a reconnect");
  private final LongAdder queries = all.counter("queries-total", "Queries for unpublished events");
  private final LongAdder queryMicros =
      all.counter(
          "query-time-us-total",
          "Total time of those queries in microseconds; a rising average means that an old"
              + " transaction prevents VACUUM from cleaning the index");

  @Override
  public void onSent(int events) {
    sent.add(events);
  }

  @Override
  public void onPublished() {
    published.increment();
  }

  @Override
  public void onRefused() {
    refused.increment();
  }

  @Override
  public void onParked() {
    parked.increment();
  }

  @Override
  public void onSessionOpened() {
    sessions.increment();
  }

  @Override
  public void onQuery(Duration time) {
    queries.increment();
    queryMicros.add(time.toNanos() / 1_000);
  }
}
