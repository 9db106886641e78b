package org.outboxconnect.monitor.internal.metrics;

import io.prometheus.metrics.model.registry.MetricType;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot.InfoDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.StateSetSnapshot;
import io.prometheus.metrics.model.snapshots.StateSetSnapshot.StateSetDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Unit;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Defines the metrics about one kind of object, such as a slot or a server. All metrics of a group
 * share the labels that identify the object.
 *
 * <p>An object is <i>stale</i> if its server has not been polled successfully for several polling
 * intervals. A metric that reports a measurement is omitted while the object is stale or the value
 * is unknown. A metric that reports a state, such as whether a slot is lost, keeps its last value
 * while the object is stale. Otherwise, the alert about a lost slot would resolve when the server
 * goes down.
 *
 * @param <T> the type of the measured object
 */
final class Group<T> {

  private final List<String> labels;
  private final Function<T, List<String>> labelValues;
  private final Predicate<T> stale;
  private final Map<Family, Function<Map<Labels, T>, MetricSnapshot>> metrics =
      new LinkedHashMap<>();

  /** Reads a value of an object; null if it is unknown. */
  @FunctionalInterface
  interface Value<T> {

    @Nullable Number of(T thing);
  }

  /** Reads an object's state; null if it has none. */
  @FunctionalInterface
  interface State<T> {

    @Nullable String of(T thing);
  }

  Group(List<String> labels, Function<T, List<String>> labelValues, Predicate<T> stale) {
    this.labels = List.copyOf(labels);
    this.labelValues = labelValues;
    this.stale = stale;
  }

  /** Adds a gauge for a measured value, which is omitted while the object is stale. */
  Group<T> gauge(String name, @Nullable Unit unit, String help, Value<T> value) {
    return numbers(family(MetricType.GAUGE, name, unit, help, false), value);
  }

  /** Adds a gauge that keeps its last value while the object is stale. */
  Group<T> lasting(String name, @Nullable Unit unit, String help, Value<T> value) {
    return numbers(family(MetricType.GAUGE, name, unit, help, true), value);
  }

  /**
   * Adds a counter of the monitor's or Connect's actions. The counter keeps its value while the
   * object is stale.
   */
  Group<T> lastingCounter(String name, String help, Value<T> value) {
    return numbers(family(MetricType.COUNTER, name, null, help, true), value);
  }

  /**
   * Adds a counter for a count that comes from the database server. The counter is omitted while
   * the object is stale.
   */
  Group<T> counter(String name, @Nullable Unit unit, String help, Value<T> value) {
    return numbers(family(MetricType.COUNTER, name, unit, help, false), value);
  }

  private Group<T> numbers(Family family, Value<T> value) {
    return add(family, things -> snapshot(family, values(family, things, value)));
  }

  private static MetricSnapshot snapshot(Family family, Map<Labels, Double> values) {
    if (family.type() == MetricType.COUNTER) {
      List<CounterDataPointSnapshot> points = new ArrayList<>();
      values.forEach(
          (labels, value) -> points.add(new CounterDataPointSnapshot(value, labels, null, 0)));
      return new CounterSnapshot(family.metadata(), points);
    }
    List<GaugeDataPointSnapshot> points = new ArrayList<>();
    values.forEach((labels, value) -> points.add(new GaugeDataPointSnapshot(value, labels, null)));
    return new GaugeSnapshot(family.metadata(), points);
  }

  /**
   * Adds a state set, which is a metric with one series for each possible state. The series of the
   * object's current state has the value 1, and the other series have the value 0.
   */
  Group<T> states(String name, String help, List<String> states, State<T> state) {
    Family family = family(MetricType.STATESET, name, null, help, true);
    return add(
        family,
        things ->
            new StateSetSnapshot(
                family.metadata(),
                things.entrySet().stream()
                    .map(thing -> states(thing.getKey(), states, state.of(thing.getValue())))
                    .toList()));
  }

  private static StateSetDataPointSnapshot states(
      Labels labels, List<String> states, @Nullable String current) {
    StateSetDataPointSnapshot.Builder point = StateSetDataPointSnapshot.builder().labels(labels);
    states.forEach(state -> point.state(state, state.equals(current)));
    return point.build();
  }

  /**
   * Adds an info metric, which reports text values, such as a version, in extra labels. {@code
   * facts} has the names of those labels. The metric is omitted for an object for which {@code
   * values} returns an empty list, which means that the values are unknown.
   */
  Group<T> info(String name, String help, List<String> facts, Function<T, List<String>> values) {
    Family family =
        new Family(
            name,
            MetricType.INFO,
            null,
            help,
            Stream.concat(labels.stream(), facts.stream()).toList(),
            true);
    return add(
        family,
        things ->
            new InfoSnapshot(
                family.metadata(),
                things.entrySet().stream()
                    .filter(thing -> !values.apply(thing.getValue()).isEmpty())
                    .map(thing ->
                        thing.getKey().merge(Labels.of(facts, values.apply(thing.getValue()))))
                    .map(InfoDataPointSnapshot::new)
                    .toList()));
  }

  private Family family(
      MetricType type, String name, @Nullable Unit unit, String help, boolean lasting) {
    Stream<String> own = type == MetricType.STATESET ? Stream.of(name) : Stream.empty();
    return new Family(
        name, type, unit, help, Stream.concat(labels.stream(), own).toList(), lasting);
  }

  private Group<T> add(Family family, Function<Map<Labels, T>, MetricSnapshot> series) {
    metrics.put(family, series);
    return this;
  }

  private Map<Labels, Double> values(Family family, Map<Labels, T> things, Value<T> value) {
    Map<Labels, Double> values = new LinkedHashMap<>();
    things.forEach((labelled, thing) -> {
      Number number = !family.lasting() && stale.test(thing) ? null : value.of(thing);
      if (number != null) {
        values.put(labelled, number.doubleValue());
      }
    });
    return values;
  }

  /** The metric families, in the order of definition. */
  List<Family> families() {
    return List.copyOf(metrics.keySet());
  }

  /**
   * Returns the current values of all metrics for the given objects. If two objects have the same
   * label values, only the first object is reported.
   */
  List<MetricSnapshot> snapshots(List<T> things) {
    Map<Labels, T> labelled = new LinkedHashMap<>();
    things.forEach(
        thing -> labelled.putIfAbsent(Labels.of(labels, labelValues.apply(thing)), thing));
    return metrics.values().stream().map(series -> series.apply(labelled)).toList();
  }
}
