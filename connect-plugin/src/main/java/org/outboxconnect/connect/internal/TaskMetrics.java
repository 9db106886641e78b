package org.outboxconnect.connect.internal;

import org.apache.kafka.common.metrics.PluginMetrics;
import org.apache.kafka.connect.source.SourceTaskContext;
import org.outboxconnect.smt.internal.plugin.PluginCounters;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Registers a task's counters on workers that have plugin metrics, which came with Connect 4.1. */
public final class TaskMetrics {

  private static final Logger LOG = LoggerFactory.getLogger(TaskMetrics.class);

  private TaskMetrics() {}

  /**
   * Exposes the counters as the task's plugin metrics. On a worker older than Connect 4.1, it only
   * logs that they are unavailable.
   */
  public static void register(PluginCounters counters, SourceTaskContext context) {
    PluginMetrics metrics;
    try {
      metrics = context.pluginMetrics();
    } catch (NoSuchMethodError e) {
      LOG.info("This task's own metrics are unavailable: they need Kafka Connect 4.1 or later");
      return;
    }
    counters.showIn(metrics);
  }
}
