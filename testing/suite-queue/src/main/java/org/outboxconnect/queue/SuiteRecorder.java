package org.outboxconnect.queue;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.management.ManagementFactory;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestDescriptor;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.Launcher;
import org.junit.platform.launcher.PostDiscoveryFilter;

/**
 * Records how Maven starts a module's test JVM and which classes it selects, so that the POMs stay
 * the only place that says so. No test runs: those of the {@link Tier} are left to the queue. It
 * does nothing unless the system property {@code outbox.queue} names the queue's folder.
 */
public final class SuiteRecorder implements PostDiscoveryFilter {

  static final String FOLDER = "outbox.queue";

  /** What a JVM sets for itself, and what would make a worker record again. */
  private static final Pattern NOT_PASSED_ON =
      Pattern.compile(
          "(java\\.(?!util\\.)|sun\\.|jdk\\.debug|os\\.|user\\.|surefire\\.).*"
              + "|.*\\.separator|(file|native|stdout|stderr)\\.encoding|outbox\\.queue");

  private final Set<String> recorded = new HashSet<>();

  /** For {@link java.util.ServiceLoader}. */
  public SuiteRecorder() {}

  @Override
  public FilterResult apply(TestDescriptor test) {
    String queue = System.getProperty(FOLDER);
    Optional<String> testClass = topLevelClass(test);
    // A nested class is selected only by a test that runs JUnit itself.
    if (queue == null || testClass.isEmpty() || testClass.get().contains("$")) {
      return FilterResult.included(null);
    }
    String name = testClass.get();
    if (name.endsWith("IT") && Tier.current().includes(test) && recorded.add(name)) {
      record(Path.of(queue, Suite.INTEGRATION), name);
    }
    return FilterResult.excluded("left to the queue");
  }

  private static Optional<String> topLevelClass(TestDescriptor test) {
    Optional<TestDescriptor> parent = test.getParent().filter(each -> !each.isRoot());
    return parent.isPresent()
        ? topLevelClass(parent.get())
        : test.getSource()
            .filter(ClassSource.class::isInstance)
            .map(source -> ((ClassSource) source).getClassName());
  }

  private static void record(Path kind, String testClass) {
    Path module = Path.of(System.getProperty("basedir"));
    Path suite = kind.resolve(Path.of(System.getProperty("outbox.root")).relativize(module));
    try {
      if (!Files.exists(Files.createDirectories(suite).resolve(Suite.OPTIONS))) {
        Files.write(suite.resolve(Suite.OPTIONS), jvmOptions());
      }
      Files.write(suite.resolve(Suite.CLASSES), List.of(testClass), CREATE, APPEND);
    } catch (IOException failure) {
      throw new UncheckedIOException("Cannot record a test in [%s]".formatted(suite), failure);
    }
  }

  /** The lines of an argument file that starts a JVM like this one. */
  static List<String> jvmOptions() {
    List<String> options =
        new ArrayList<>(ManagementFactory.getRuntimeMXBean().getInputArguments());
    System.getProperties().stringPropertyNames().stream()
        .filter(key -> !NOT_PASSED_ON.matcher(key).matches())
        .forEach(key -> options.add("-D%s=%s".formatted(key, System.getProperty(key))));
    // Surefire enables assertions in code, and leaves the launcher out of java.class.path.
    String classPath = System.getProperty("java.class.path") + File.pathSeparator + launcher();
    options.addAll(List.of("-ea", "-cp", classPath));
    return options.stream().map(SuiteRecorder::quoted).toList();
  }

  private static Path launcher() {
    try {
      return Path.of(Launcher.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException failure) {
      throw new IllegalStateException("Cannot locate JUnit's launcher", failure);
    }
  }

  private static String quoted(String option) {
    return '"' + option.replace("\\", "\\\\").replace("\"", "\\\"").replace("\n", "\\n") + '"';
  }
}
