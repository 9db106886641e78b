package org.outboxconnect.compatibility;

import static java.util.Objects.requireNonNullElse;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.SoftAssertions.assertSoftly;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.FreePorts;

/**
 * The monitor, {@code status} and {@code doctor} must name the same condition in each of the {@link
 * Situations}. They must also say everything that the tools of the latest release say there, except
 * what the situation withdraws.
 */
class DiagnosisAgreementIT {

  static final Duration POLL = Duration.ofMillis(50);

  private static final Release RELEASE = Release.LATEST;
  private static final Duration PATIENCE = Duration.ofSeconds(20);

  /** Not the shared server, because situations change its settings and leave a template. */
  private static PostgresServer server;

  private static LiveMonitor releasedMonitor;

  /**
   * The facts that may differ between two runs: the schema's version, and a slot's lag, which the
   * monitor knows only if the staging happens to leave the slot at the end of the WAL.
   */
  private static final Pattern VARYING = Pattern.compile("\\.schema_version=|lag_seconds");

  /** The outputs of one version of the three tools. */
  private record Outputs(ToolOutput monitor, ToolOutput status, ToolOutput doctor) {

    Set<String> facts() {
      Set<String> all = new TreeSet<>();
      Stream.of(monitor, status, doctor).forEach(output -> all.addAll(output.facts()));
      return all;
    }
  }

  @BeforeAll
  static void startServer() throws Exception {

    server = PostgresServer.builder().setting("autovacuum", "off").start(Servers.FOLDER);
  }

  @AfterAll
  static void stopServer() {
    if (server != null) {
      server.close();
    }
  }

  @Tag("ci")
  @ParameterizedTest(name = "{0}")
  @MethodSource("org.outboxconnect.compatibility.Situations#quick")
  void should_agree_when_in_a_situation(Situation situation, @TempDir Path folder)
      throws Exception {
    observe(
        situation,
        new Scene(server, folder, Scene.Schema.ONLY_CURRENT),
        Current.outboxctlJar(),
        LiveMonitor.current(),
        today -> assertSoftly(softly -> checkAgreement(softly, situation, today)));
  }

  @Tag("extended")
  @ParameterizedTest(name = "{0}")
  @MethodSource("org.outboxconnect.compatibility.Situations#all")
  void should_agree_and_keep_the_released_output_when_in_a_situation(
      Situation situation, @TempDir Path releasedFolder, @TempDir Path currentFolder)
      throws Exception {
    RELEASE.assumeBuilt();
    if (releasedMonitor == null) {
      releasedMonitor = LiveMonitor.released(RELEASE);
    }
    Outputs earlier =
        observe(
            situation,
            new Scene(server, releasedFolder, Scene.Schema.RELEASED),
            RELEASE.outboxctlJar(),
            releasedMonitor,
            outputs -> checkReleasedFinding(situation, outputs));

    observe(
        situation,
        new Scene(server, currentFolder, Scene.Schema.CURRENT),
        Current.outboxctlJar(),
        LiveMonitor.current(),
        today ->
            assertSoftly(softly -> {
              checkAgreement(softly, situation, today);
              checkCompatibility(softly, situation, earlier, today);
            }));
  }

  /** Stages the situation, and returns the outputs once they pass the check. */
  private static Outputs observe(
      Situation situation,
      Scene scene,
      Path outboxctlJar,
      LiveMonitor monitor,
      Consumer<Outputs> check)
      throws Exception {
    try {
      for (Situation.Step step : situation.steps) {
        step.apply(scene);
      }
      Outboxctl outboxctl = new Outboxctl(outboxctlJar, scene.environment());
      ToolOutput status = ToolOutput.of(outboxctl, "status");
      ToolOutput doctor = ToolOutput.of(outboxctl, "doctor");
      try (LiveMonitor.Run run =
          monitor.start(scene.monitorConfiguration(FreePorts.next(), situation.thresholds))) {
        // The monitor needs several polls for a trend.
        await()
            .pollInterval(POLL.multipliedBy(4))
            .atMost(PATIENCE)
            .untilAsserted(() -> {
              situation.meanwhile.apply(scene);
              assertThat(run.polls()).as("polls").isGreaterThan(1);
              check.accept(new Outputs(ToolOutput.of(run), status, doctor));
            });
        // A poll can end between two requests, so the checked output may be partly older.
        return new Outputs(ToolOutput.of(run), status, doctor);
      }
    } finally {
      scene.clear();
    }
  }

  private static void checkReleasedFinding(Situation situation, Outputs earlier) {
    if (situation.kind != null) {
      assertThat(finds(earlier.monitor, situation.kind))
          .as("%s: the released monitor finds it, in %s", situation, earlier.monitor.text())
          .isTrue();
    }
  }

  private static void checkAgreement(SoftAssertions softly, Situation situation, Outputs today) {
    softly
        .assertThat(situation.shown.stream().filter(fact -> !today.facts().contains(fact)))
        .as("%s: missing output", situation)
        .isEmpty();
    Condition kind = situation.kind;
    if (kind == null) {
      checkHealthy(softly, today);
      return;
    }
    softly
        .assertThat(finds(today.monitor, kind))
        .as("%s: the monitor names %s in %s", situation, kind.label(), today.monitor.text())
        .isTrue();
    softly
        .assertThat(today.facts())
        .as("%s: exit codes", situation)
        .doesNotContain("status.exit=0", "doctor.exit=0");
    softly
        .assertThat(today.status.text())
        .as("%s: status names the condition", situation)
        .contains(requireNonNullElse(situation.words, "(" + situation.rule + ")"));
    softly
        .assertThat(today.doctor.text())
        .as("%s: doctor names the condition", situation)
        .contains(requireNonNullElse(situation.words, "\"rule\" : \"" + situation.rule + '"'));
  }

  private static void checkHealthy(SoftAssertions softly, Outputs today) {
    softly.assertThat(today.facts()).filteredOn(fact -> fact.contains(".findings[")).isEmpty();
    softly.assertThat(today.status.text() + today.doctor.text()).doesNotContain("docs/runbooks");
    softly
        .assertThat(List.of("check=OK", "status.exit=0", "doctor.exit=0"))
        .allMatch(today.facts()::contains);
  }

  private static boolean finds(ToolOutput monitor, Condition kind) {
    String series = "metric outbox_finding_severity\\{.*finding=\"%s\".*".formatted(kind.label());
    return monitor.has("monitor.findings[%s]".formatted(kind.label()))
        && monitor.facts().stream().anyMatch(fact -> fact.matches(series));
  }

  private static void checkCompatibility(
      SoftAssertions softly, Situation situation, Outputs earlier, Outputs today) {
    Set<String> facts = today.facts();
    List<String> lost =
        earlier.facts().stream()
            .filter(fact -> !facts.contains(fact) && !VARYING.matcher(fact).find())
            .toList();
    softly
        .assertThat(
            lost.stream().filter(f -> situation.withdrawn.stream().noneMatch(f::startsWith)))
        .as("%s: released output that is lost [Hint: add to the output, and keep it]", situation)
        .isEmpty();
    softly
        .assertThat(
            situation.withdrawn.stream()
                .filter(start -> lost.stream().noneMatch(fact -> fact.startsWith(start))))
        .as("%s: declared differences that do not exist", situation)
        .isEmpty();
  }
}
