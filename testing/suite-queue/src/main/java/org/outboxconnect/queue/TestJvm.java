package org.outboxconnect.queue;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.platform.engine.FilterResult;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.LauncherSession;
import org.junit.platform.launcher.PostDiscoveryFilter;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.core.LauncherFactory;

/** Runs the {@link Tier}'s tests of each class that standard input names, and reports on them. */
final class TestJvm implements TestExecutionListener {

  /** Tests may replace {@code System.out}. */
  private static final PrintStream OUT = System.out;

  private final Map<TestIdentifier, Long> starts = new ConcurrentHashMap<>();
  private volatile boolean hasFailed;

  private TestJvm() {}

  public static void main(String[] args) throws IOException {
    BufferedReader classes = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    System.setIn(InputStream.nullInputStream());
    int status = 1;
    try (LauncherSession session = LauncherFactory.openSession()) {
      for (String name = classes.readLine(); name != null; name = classes.readLine()) {
        TestJvm run = new TestJvm();
        var selection = request().selectors(selectClass(name)).filters(ofThisTier());
        session.getLauncher().execute(selection.build(), run);
        Thread.interrupted(); // a test may have left the flag set
        OUT.println(run.hasFailed ? Worker.FAILED : Worker.PASSED);
      }
      status = 0;
    } catch (RuntimeException | Error failure) {
      failure.printStackTrace(OUT);
    } finally {
      System.exit(status); // tests leave threads, and shutdown hooks stop their shared servers
    }
  }

  private static PostDiscoveryFilter ofThisTier() {
    Tier tier = Tier.current();
    return test -> FilterResult.includedIf(tier.includes(test));
  }

  @Override
  public void executionStarted(TestIdentifier test) {
    starts.put(test, System.nanoTime());
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    report("skipped", test, reason);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    String reason = result.getThrowable().map(Throwable::toString).orElse("");
    switch (result.getStatus()) {
      case FAILED -> {
        hasFailed = true;
        report("failed", test, reason);
        result.getThrowable().ifPresent(failure -> failure.printStackTrace(OUT));
      }
      case ABORTED -> report("skipped", test, reason);
      case SUCCESSFUL -> {
        if (test.isTest()) {
          report("passed", test, "");
        }
      }
    }
  }

  private void report(String outcome, TestIdentifier test, String reason) {
    String owner =
        test.getSource()
            .filter(MethodSource.class::isInstance)
            .map(source -> ((MethodSource) source).getClassName() + "#")
            .orElse("");
    String name = (owner + test.getLegacyReportingName()).replaceAll("\\s+", " ");
    String text = reason.substring(0, Math.min(reason.length(), 1_000)).replaceAll("\\s+", " ");
    long now = System.nanoTime();
    long millis = (now - starts.getOrDefault(test, now)) / 1_000_000;
    OUT.println(Worker.CASE + String.join("\t", outcome, millis + " ms", name, text));
  }
}
