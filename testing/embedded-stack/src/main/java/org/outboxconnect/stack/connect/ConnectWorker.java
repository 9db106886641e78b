package org.outboxconnect.stack.connect;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.stack.process.RuntimeJvm;
import org.outboxconnect.stack.process.StackException;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * One distributed Connect worker in a JVM of its own. It can be killed and started again; its REST
 * port, and so its {@link #id()}, stay the same. Not safe for use by many threads, except for
 * asking.
 */
public final class ConnectWorker implements AutoCloseable {

  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final String MAIN = "org.apache.kafka.connect.cli.ConnectDistributed";
  private static final HttpClient CLIENT =
      HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(10)).build();

  private final String name;
  private final int restPort;
  private final WorkerPlan plan;
  private volatile @Nullable ChildProcess process;
  private volatile boolean frozen;

  ConnectWorker(String name, int restPort, WorkerPlan plan) {
    this.name = name;
    this.restPort = restPort;
    this.plan = plan;
  }

  /** What all workers of a cluster have in common. */
  record WorkerPlan(
      WorkFolder folder,
      Path java,
      String runtime,
      WorkerSettings settings,
      Map<String, String> environment,
      int heapMegabytes,
      boolean fullSpeed) {}

  /** {@code worker-1}, {@code worker-2}, …; also the name of its log. */
  public String name() {
    return name;
  }

  /** {@code host:port}: how the group and the REST API call this worker. */
  public String id() {
    return "127.0.0.1:" + restPort;
  }

  /** Base of its REST API, for example {@code http://127.0.0.1:21083}; no slash at the end. */
  public String restUrl() {
    return "http://" + id();
  }

  /** Process id, also after its end; another one after each start. */
  public long pid() {
    return running().pid();
  }

  /** Tells whether the worker's process runs. */
  public boolean alive() {
    ChildProcess current = process;
    return current != null && current.isAlive();
  }

  /** Tells whether the worker's process runs and is not {@linkplain #freeze() frozen}. */
  public boolean responsive() {
    return alive() && !frozen;
  }

  /** The log, at INFO; a restart appends to it. */
  public Path logFile() {
    return plan.folder().log(name);
  }

  /**
   * Starts the worker, or starts it again, and returns when it has joined the group and serves
   * requests: about 5 to 10 seconds on two cores.
   *
   * @throws StackException if it runs, if its port is taken, or if it isn't ready in three minutes
   */
  public void start() {
    launch();
    awaitReady();
  }

  /**
   * Starts the worker's process and returns at once.
   *
   * @throws StackException if it runs, or if its port is taken
   */
  public void launch() {
    if (alive()) {
      throw new StackException("[%s] is already running, pid %d".formatted(name, pid()));
    }
    FreePorts.requireFree(name, restPort);
    WorkFolder folder = plan.folder();
    Path file = folder.path().resolve(name + ".properties");
    plan.settings().write(file, restPort);
    JavaCommand java =
        RuntimeJvm.command(plan.java(), plan.runtime(), MAIN, folder)
            .heapMegabytes(plan.heapMegabytes())
            .fullSpeed(plan.fullSpeed());
    if (plan.environment().getOrDefault("JAVA_TOOL_OPTIONS", "").contains("-javaagent")) {
      java = java.option("-Xshare:off"); // JDK 17 can crash when an agent meets archived classes
    }
    frozen = false;
    process =
        ChildProcess.start(
            name, java.arguments(file.toString()), plan.environment(), folder.path(), logFile());
  }

  /**
   * Waits until the worker has joined the group and serves requests.
   *
   * @throws StackException with the end of its log, if it died or isn't ready in three minutes; no
   *     process is left then
   */
  public void awaitReady() {
    ChildProcess current = running();
    boolean ready = Wait.until(PATIENCE, () -> !current.isAlive() || isHealthy());
    if (!ready || !current.isAlive()) {
      String state = current.isAlive() ? "running" : "dead, exit code " + current.exitCode();
      String tail = current.logTail(30);
      current.kill();
      throw new StackException(
          "[%s] (%s, log %s) is %s but not ready; end of the log:%n%s"
              .formatted(name, restUrl(), logFile(), state, tail));
    }
  }

  /** Ends the worker by SIGKILL, as a crash would; its port is free when this returns. */
  public void kill() {
    running().kill();
  }

  /** Suspends the worker by SIGSTOP. Its connections stay open, and it answers on none. */
  public void freeze() {
    frozen = true;
    signal("STOP");
  }

  /** Lets a frozen worker continue. */
  public void thaw() {
    signal("CONT");
    frozen = false;
  }

  /** Ends the worker in an orderly way, by SIGKILL if that takes more than a minute. */
  public void stop() {
    running().stop(Duration.ofMinutes(1));
  }

  /** Ends the worker by SIGKILL, if it was ever started. */
  @Override
  public void close() {
    ChildProcess current = process;
    if (current != null) {
      current.kill();
    }
  }

  @Override
  public String toString() {
    return "%s (%s)".formatted(name, id());
  }

  private ChildProcess running() {
    ChildProcess current = process;
    if (current == null) {
      throw new StackException("[%s] was never started".formatted(name));
    }
    return current;
  }

  private void signal(String signal) {
    if (!alive()) {
      throw new StackException("[%s] is not running".formatted(name));
    }
    String command = "kill -%s %d".formatted(signal, pid());
    try {
      if (new ProcessBuilder("sh", "-c", command).start().onExit().join().exitValue() != 0) {
        throw new StackException("[%s] has failed for [%s]".formatted(command, name));
      }
    } catch (IOException failure) {
      throw new StackException("Cannot run [%s] for [%s]".formatted(command, name), failure);
    }
  }

  private boolean isHealthy() throws Exception {
    int status = statusOf("/health");
    if (status == 404 && plan.runtime().equals("connect-3.7")) {
      // 3.7 has no /health. It looks a connector up only once it has joined the group.
      return statusOf("/connectors") == 200 && statusOf("/connectors/no-such-connector") == 404;
    }
    return status == 200;
  }

  private int statusOf(String path) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(restUrl() + path))
            .timeout(Duration.ofSeconds(30))
            .build();
    return CLIENT.send(request, HttpResponse.BodyHandlers.discarding()).statusCode();
  }
}
