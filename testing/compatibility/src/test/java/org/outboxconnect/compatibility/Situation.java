package org.outboxconnect.compatibility;

import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.Condition;

/** A state of an installation, and what the tools must say about it. */
final class Situation {

  /** Acts on an installation. */
  interface Step {
    void apply(Scene scene) throws Exception;
  }

  final List<Step> steps = new ArrayList<>();

  /** The {@linkplain ToolOutput#facts facts} that the current tools must show. */
  final List<String> shown = new ArrayList<>();

  /** The beginnings of the released facts that no longer hold. Each must match at least one. */
  final List<String> withdrawn = new ArrayList<>();

  /** The condition that all tools must name; null if nothing is wrong. */
  @Nullable Condition kind;

  /** The name under which {@code status} and {@code doctor} report it. */
  String rule = "";

  /** Their words for it, if it ends the command and so has no rule. */
  @Nullable String words;

  String thresholds = "";
  Step meanwhile = scene -> {};

  private final String name;

  private Situation(String name, Step installation) {
    this.name = name;
    steps.add(installation);
  }

  static Situation cdc(String name) {
    return new Situation(name, Scene::installCdc);
  }

  static Situation oneTable(String name) {
    return new Situation("one table, " + name, Scene::installOneTable);
  }

  static Situation sqlite(String name) {
    return new Situation("SQLite, " + name, Scene::installSqlite);
  }

  Situation after(Step step) {
    steps.add(step);
    return this;
  }

  Situation after(String... scripts) {
    return after(scene -> scene.run(scripts));
  }

  /** Repeats a step while the monitors poll. */
  Situation repeating(Step step) {
    meanwhile = step;
    return this;
  }

  /** Shortens the time for which the monitors watch a trend, which cannot be backdated. */
  Situation withThresholds(String entries) {
    thresholds = entries;
    return this;
  }

  Situation is(Condition condition) {
    kind = condition;
    rule = condition.rule();
    return this;
  }

  /** Declares that the commands have a more specific rule than the catalogue. */
  Situation withRule(String releasedRule) {
    rule = releasedRule;
    return this;
  }

  Situation withoutRule(String error) {
    words = error;
    return this;
  }

  Situation showing(String... facts) {
    shown.addAll(List.of(facts));
    return this;
  }

  Situation noLonger(String... beginnings) {
    withdrawn.addAll(List.of(beginnings));
    return this;
  }

  @Override
  public String toString() {
    return name;
  }
}
