package org.outboxconnect.smt.internal.plugin;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.common.metrics.Gauge;
import org.apache.kafka.common.metrics.PluginMetrics;

/**
 * Counts what a plugin does, for the lifetime of the plugin. Connect shows the counters as metrics
 * of the group {@code plugins}, tagged with the connector, the task and the plugin's alias in the
 * connector's configuration. Connect removes the metrics when it closes the plugin. If the plugin
 * runs outside a Connect worker, the counters still count, but are not exposed.
 *
 * <p>Counters are declared while the plugin is constructed; afterwards, many threads may safely
 * increment them.
 */
public final class PluginCounters {

  /**
   * The highest value of the metric tag {@code start}. Each failed start of a task can leave its
   * metrics registered, so {@link #showIn} numbers the metrics of later starts with this tag. The
   * limit is high, because a task may fail to start many times while a user corrects a setting.
   */
  private static final int MOST_STARTS = 1_000;

  private record Name(String name, String description, Map<String, String> tags) {}

  private final Map<Name, LongAdder> counters = new LinkedHashMap<>();

  /**
   * Declares a counter.
   *
   * @param name the metric's name, in lower case with dashes, and ending in {@code -total}
   * @param description the metric's description, which explains what is counted, and any action
   *     that an operator should take when the count rises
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
   * Registers all counters as metrics. A plugin calls this method from its {@code
   * withPluginMetrics}, which Connect calls once.
   *
   * <p>If a task cannot start because one of its plugins fails, Connect 4.1 to 4.4 does not close
   * the plugins that it has already created. Their metrics stay registered until the worker exits,
   * so the names are already taken when the task starts again. If a name is taken, this method adds
   * the tag {@code start} to make the name unique. The tag's value is the lowest unused number,
   * beginning with 2. Once the user has corrected the configuration, the task can therefore start
   * and register its metrics.
   */
  public void showIn(PluginMetrics metrics) {
    counters.forEach((name, count) -> {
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
