package org.outboxconnect.smt.internal.plugin;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.common.metrics.Gauge;
import org.apache.kafka.common.metrics.PluginMetrics;

/**
 * Counts what a plugin does, for the lifetime of the plugin. Connect shows the counters as metrics
 * of the group {@code plugins}, tagged with connector, task and alias, and removes them when it
 * closes the plugin. Outside a worker they still count, but are not exposed.
 *
 * <p>Counters are declared while the plugin is constructed; adding to one is safe for use by many
 * threads.
 */
public final class PluginCounters {

  /**
   * The highest value of the tag {@code start}, which {@link #showIn} adds after failed starts of a
   * task. It is high enough for many failed starts while a setting is being corrected.
   */
  private static final int MOST_STARTS = 1_000;

  private record Name(String name, String description, Map<String, String> tags) {}

  private final Map<Name, LongAdder> counters = new LinkedHashMap<>();

  /**
   * Declares a counter.
   *
   * @param name lower case with dashes, ending in {@code -total}
   * @param description what an increment means, and what to do about it if anything
   */
  public LongAdder counter(String name, String description) {
    return counter(name, description, Map.of());
  }

  /**
   * Declares one of several counters that have the same name and differ in their tags.
   *
   * @param tags the tags, whose values must come from a small fixed set. They must not include the
   *     tags that Connect adds itself: connector, task and transformation.
   */
  public LongAdder counter(String name, String description, Map<String, String> tags) {
    return counters.computeIfAbsent(
        new Name(name, description, Map.copyOf(tags)), made -> new LongAdder());
  }

  /**
   * Registers all counters; Connect calls a plugin's {@code withPluginMetrics} once.
   *
   * <p>If a task cannot start because of a later plugin, Connect 4.1 to 4.4 does not close the
   * earlier ones, and their metrics stay registered until the worker exits. To avoid the name
   * conflict, later starts add a tag {@code start}, counting from 2, so that a corrected task runs
   * and has metrics.
   */
  public void showIn(PluginMetrics metrics) {
    counters.forEach(
        (name, count) -> {
          Gauge<Long> value = (config, now) -> count.sum();
          int start = 1;
          while (!added(metrics, name, start, value)) {
            start++;
          }
        });
  }

  private static boolean added(PluginMetrics metrics, Name name, int start, Gauge<Long> value) {
    LinkedHashMap<String, String> tags = new LinkedHashMap<>(name.tags());
    if (start > 1) {
      tags.put("start", Integer.toString(start));
    }
    try {
      metrics.addMetric(metrics.metricName(name.name(), name.description(), tags), value);
      return true;
    } catch (IllegalArgumentException taken) {
      if (start == MOST_STARTS) {
        throw taken;
      }
      return false;
    }
  }
}
