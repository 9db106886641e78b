package org.outboxconnect.smt.internal.guard;

import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.apache.kafka.common.metrics.PluginMetrics;
import org.outboxconnect.records.internal.guard.Rule;
import org.outboxconnect.smt.internal.plugin.PluginCounters;

/**
 * The counters of the SMT {@code OutboxGuard}. The guard quarantines events that violate one of its
 * validation rules, and drops table operations other than inserts. The guard logs only one warning
 * for each violated rule, and one for each kind of dropped operation. To tell the guard when to
 * log, {@link #quarantined(Rule)} returns true only for the first violation of each rule, and
 * {@link #dropped(String)} only for the first operation of each kind. Thread-safe.
 */
public final class GuardCounters {

  private static final String OTHER = "other";

  private final PluginCounters all = new PluginCounters();
  private final LongAdder passed =
      all.counter("records-passed-total", "Records that passed unchanged, including events");
  private final Map<Rule, LongAdder> quarantined = new EnumMap<>(Rule.class);
  private final Map<String, LongAdder> dropped =
      Map.of("u", changes("u"), "d", changes("d"), "t", changes("t"), OTHER, changes(OTHER));
  private final Set<Object> seen = ConcurrentHashMap.newKeySet();

  /** Declares all counters. */
  public GuardCounters() {
    for (Rule rule : Rule.values()) {
      quarantined.put(
          rule,
          all.counter(
              "records-quarantined-total",
              "Events quarantined for violating this rule; see outboxctl quarantine list",
              Map.of("rule", rule.toString())));
    }
  }

  private LongAdder changes(String operation) {
    return all.counter(
        "changes-dropped-total",
        "Updates, deletes and truncates that were dropped; the publication should publish only inserts",
        Map.of("op", operation));
  }

  /** Registers all counters as metrics. */
  public void showIn(PluginMetrics metrics) {
    all.showIn(metrics);
  }

  /** Counts a record that was passed on. */
  public void passed() {
    passed.increment();
  }

  /**
   * Counts a quarantined event, and returns true if it is the first event that has violated this
   * rule.
   */
  public boolean quarantined(Rule rule) {
    Objects.requireNonNull(quarantined.get(rule)).increment();
    return seen.add(rule);
  }

  /**
   * Counts an update, delete or other change that was dropped, and returns true if it is the first
   * dropped change with this operation.
   */
  public boolean dropped(String operation) {
    String known = dropped.containsKey(operation) ? operation : OTHER;
    Objects.requireNonNull(dropped.get(known)).increment();
    return seen.add(known);
  }
}
