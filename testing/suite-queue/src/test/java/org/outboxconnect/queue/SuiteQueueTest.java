package org.outboxconnect.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SuiteQueueTest {

  private static final Duration GENEROUS = Duration.ofMinutes(2);

  @TempDir Path folder;

  private final ByteArrayOutputStream console = new ByteArrayOutputStream();

  @Test
  void should_continue_after_every_kind_of_failure_and_list_them() throws Exception {
    Suite tests = recorded("extended", Exits.class, Fails.class, FailsAfterAll.class, Passes.class);

    assertThat(run(GENEROUS, tests)).isFalse();

    assertThat(console.toString(UTF_8))
        .containsPattern("FAILED .+Exits; output in")
        .containsPattern("FAILED .+FailsAfterAll; output in")
        .contains("Fails#should_fail(): java.lang.AssertionError: planted failure")
        .containsPattern("SKIPPED \\S+should_be_skipped\\(\\): .*no emulator")
        .contains("3 of 4 jobs failed; 2 test cases passed");
  }

  @ParameterizedTest
  @CsvSource({"gate, should_be_ci", "extended, should_be_untagged should_be_extended"})
  void should_run_each_test_in_one_tier(String tier, String tests) throws Exception {
    assertThat(run(GENEROUS, recorded(tier, TaggedIT.class))).isTrue();

    assertThat(Files.readAllLines(folder.resolve("cases.tsv")))
        .map(line -> line.replaceAll(".*#|\\(.*", ""))
        .containsExactlyInAnyOrder(tests.split(" ", -1));
  }

  @Test
  void should_select_jobs_by_any_part_of_their_id() {
    Suite suite =
        new Suite("integration/client", folder, List.of(), List.of("a.SpillIT", "b.ParkingIT"));

    assertThat(suite.matching(Pattern.compile("Spill|Resume")).jobs()).containsExactly("a.SpillIT");
    assertThat(suite.matching(Pattern.compile("client/")).jobs()).hasSize(2);
  }

  @Test
  void should_repeat_only_the_jobs_that_have_not_passed() throws Exception {
    Suite passes = Suite.ofCommand(folder, "passes", "echo run >>passes");
    Suite fails = Suite.ofCommand(folder, "fails", "echo run >>fails; test -e repaired; true");
    assertThat(run(GENEROUS, passes, fails)).isFalse();

    Files.createFile(folder.resolve("repaired"));

    assertThat(run(GENEROUS, passes, fails)).isTrue();
    assertThat(Files.readAllLines(folder.resolve("passes"))).hasSize(1);
    assertThat(Files.readAllLines(folder.resolve("fails"))).hasSize(2);
  }

  @Test
  void should_not_run_a_command_when_another_worker_has_taken_it() throws Exception {
    new Worker(Suite.ofCommand(folder, "once", "touch ran"), GENEROUS).close();

    assertThat(folder.resolve("ran")).doesNotExist();
  }

  @Test
  void should_kill_a_job_that_hangs() throws Exception {
    Suite hangs = Suite.ofCommand(folder, "hangs", "tail -f /dev/null; true");

    assertThat(run(Duration.ofSeconds(1), hangs)).isFalse();

    assertThat(console.toString(UTF_8)).contains("Killed after 1 s");
  }

  @Test
  void should_start_the_longest_work_first_and_share_only_a_long_suite() {
    Suite big = new Suite("big", folder, List.of(), List.of("a", "b", "c"));
    Suite small = new Suite("small", folder, List.of(), List.of("d", "e"));
    Map<String, Double> times = Map.of("big/a", 50.0, "big/b", 90.0, "big/c", 60.0);
    Schedule schedule = new Schedule(List.of(small, big), times, Set.of(), 3);

    assertThat(schedule.join()).contains(big);
    assertThat(schedule.nextJob(big)).contains("b");
    assertThat(schedule.join()).contains(big);
    assertThat(schedule.nextJob(big)).contains("c");
    assertThat(schedule.nextJob(big)).contains("a");
    assertThat(schedule.join()).contains(small);
    assertThat(schedule.join()).isEmpty();
  }

  private Suite recorded(String tier, Class<?>... classes) throws Exception {
    Path suite = Files.createDirectories(folder.resolve(Suite.INTEGRATION).resolve("a module"));
    Files.createDirectory(folder.resolve("a module"));
    System.setProperty("planted.property", Passes.AWKWARD);
    System.setProperty(Tier.PROPERTY, tier);
    Files.write(suite.resolve(Suite.OPTIONS), SuiteRecorder.jvmOptions());
    Files.write(suite.resolve(Suite.CLASSES), Stream.of(classes).map(Class::getName).toList());
    return Suite.recorded(folder, folder).get(0);
  }

  private boolean run(Duration limit, Suite... suites) throws Exception {
    PrintStream out = new PrintStream(console, true, UTF_8);
    return new SuiteQueue(folder, limit, out).run(List.of(suites), Map.of(), 1);
  }

  static class Passes {
    static final String AWKWARD = "a \"b\" \\ #c\nd";

    @Test
    void should_have_the_recorded_properties_and_the_modules_folder() {
      System.out.print("an unfinished line");
      assertThat(System.getProperty("planted.property")).isEqualTo(AWKWARD);
      assertThat(Path.of("").toAbsolutePath()).hasFileName("a module");
    }

    @Test
    void should_be_skipped() {
      Assumptions.abort("no emulator");
    }
  }

  static class TaggedIT {
    @Test
    void should_be_untagged() {}

    @Test
    @Tag("ci")
    void should_be_ci() {}

    @Test
    @Tag("ci")
    @Tag("extended")
    void should_be_extended() {}

    @Test
    @Tag("extended")
    @Tag("soak")
    void should_be_soak() {}
  }

  static class Fails {
    @Test
    void should_fail() {
      throw new AssertionError("planted failure");
    }
  }

  static class FailsAfterAll {
    @Test
    void should_pass_before_its_class_fails() {}

    @AfterAll
    static void fail() {
      throw new AssertionError("planted failure");
    }
  }

  static class Exits {
    @Test
    void should_exit_as_if_all_was_well() {
      System.exit(0);
    }
  }
}
