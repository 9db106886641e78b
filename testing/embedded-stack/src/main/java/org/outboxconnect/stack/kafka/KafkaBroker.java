package org.outboxconnect.stack.kafka;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.stack.kafka.BrokerSettings.Detour;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.JavaCommand;
import org.outboxconnect.stack.process.RuntimeJvm;
import org.outboxconnect.stack.process.StackException;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * One Kafka 4.4 broker (KRaft, its own controller) that listens on the loopback address only.
 * Topics have one replica; they are made by {@link #createTopic} or by Connect, never by a client
 * that asks for one. With {@link Builder#nodes} it is one of several.
 *
 * <p>It can be killed and started again on its data and its port. Not safe for use by many threads,
 * except {@link #bootstrapServers()}.
 */
public final class KafkaBroker implements AutoCloseable {

  private static final Duration PATIENCE = Duration.ofMinutes(2);
  private static final String RUNTIME = "kafka-4.4";

  private final WorkFolder folder;
  private final BrokerSettings settings;
  private final Path settingsFile;
  private final JvmSize size;
  private final String name;
  private final List<KafkaBroker> cluster;
  private @Nullable ChildProcess process;

  private KafkaBroker(
      WorkFolder folder,
      String name,
      BrokerSettings settings,
      JvmSize size,
      List<KafkaBroker> cluster) {
    this.name = name;
    this.cluster = cluster;
    this.folder = folder;
    this.settings = settings;
    this.size = size;
    this.settingsFile = folder.path().resolve(name + ".properties");
  }

  /** Starts a broker with default settings on free ports; see {@link Builder#start}. */
  public static KafkaBroker start(WorkFolder folder) {
    return builder().start(folder);
  }

  /** Prepares a broker. */
  public static Builder builder() {
    return new Builder();
  }

  /** Address for clients, {@code host:port} of each node; the same for the broker's whole life. */
  public String bootstrapServers() {
    return String.join(
        ",", cluster.stream().map(node -> node.settings.bootstrapServers()).toList());
  }

  /** Address for the clients of a detour: {@code host:port} of each node that has one. */
  public String detourServers() {
    return String.join(
        ",",
        cluster.stream()
            .flatMap(node -> Stream.ofNullable(node.settings.detour()))
            .map(Detour::address)
            .toList());
  }

  /** All brokers of its cluster, including this one, in the order of their node IDs from 1. */
  public List<KafkaBroker> cluster() {
    return List.copyOf(cluster);
  }

  /**
   * Starts the broker again on its data and its port, and returns when it answers clients.
   *
   * @throws StackException if it runs, if its port was taken meanwhile, or if it doesn't answer in
   *     two minutes
   */
  public void start() {
    launch();
    awaitReady(running());
  }

  private void launch() {
    if (process != null && process.isAlive()) {
      throw new StackException("The broker is already running, pid " + process.pid());
    }
    FreePorts.requireFree("broker", settings.port());
    FreePorts.requireFree("broker's controller", settings.controllerPort());
    if (settings.detour() != null) {
      FreePorts.requireFree("broker's second listener", settings.detour().listenerPort());
    }
    process = launch(name, command("kafka.Kafka", settingsFile.toString()));
  }

  /** Process id of the broker, also after its end. */
  public long pid() {
    return running().pid();
  }

  /** Ends the broker by SIGKILL; its port is free when this returns. */
  public void kill() {
    running().kill();
  }

  /** Ends the broker in an orderly way, by SIGKILL if that takes more than a minute. */
  public void stop() {
    running().stop(Duration.ofMinutes(1));
  }

  /** Tells whether the broker's process runs. */
  public boolean alive() {
    return process != null && process.isAlive();
  }

  /** The log; a restart appends to it. */
  public Path logFile() {
    return folder.log(name);
  }

  /**
   * Makes a topic with one replica and returns when the broker knows it.
   *
   * @throws StackException if it exists, or can't be made
   */
  public void createTopic(String name, int partitions) {
    createTopic(name, partitions, Map.of());
  }

  /**
   * Makes a topic with one replica and these topic settings.
   *
   * @throws StackException if it exists, or can't be made
   */
  public void createTopic(String name, int partitions, Map<String, String> topicSettings) {
    NewTopic topic =
        new NewTopic(name, Optional.of(partitions), Optional.of((short) 1)).configs(topicSettings);
    try (Admin admin = admin()) {
      admin.createTopics(List.of(topic)).all().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
      // The controller answers before the broker knows.
      Wait.require("the topic", PATIENCE, () -> admin.listTopics().names().get().contains(name));
    } catch (Exception failure) {
      keepInterrupt(failure);
      throw new StackException("Cannot create topic [%s]".formatted(name), failure);
    }
  }

  /**
   * Ends all brokers of the cluster by SIGKILL. Their data stays until the work folder is closed.
   */
  @Override
  public void close() {
    cluster.stream().filter(node -> node.process != null).forEach(KafkaBroker::kill);
  }

  private ChildProcess running() {
    if (process == null) {
      throw new StackException("The broker was never started");
    }
    return process;
  }

  private ChildProcess launch(String part, List<String> command) {
    return ChildProcess.start(part, command, Map.of(), folder.path(), folder.log(part));
  }

  private List<String> command(String mainClass, String... arguments) {
    JavaCommand java = RuntimeJvm.command(RUNTIME, mainClass, folder);
    return java.heapMegabytes(size.heapMegabytes).fullSpeed(size.fullSpeed).arguments(arguments);
  }

  private void format() {
    settings.write(settingsFile);
    String clusterId = settings.all().getOrDefault("cluster.id", "b3V0Ym94LXN0YWNrLWlk");
    FormattedFolders.fill(
        settings.data(),
        List.of(name, clusterId, settings.formatArguments()),
        () -> runFormatTool(clusterId));
  }

  private void runFormatTool(String clusterId) {
    List<String> arguments =
        new ArrayList<>(
            List.of("format", "--cluster-id", clusterId, "--config", settingsFile.toString()));
    arguments.addAll(settings.formatArguments());
    ChildProcess tool =
        launch(
            name + "-format", command("kafka.tools.StorageTool", arguments.toArray(String[]::new)));
    boolean ended = tool.awaitExit(PATIENCE);
    OptionalInt exit = tool.exitCode();
    tool.kill();
    if (!ended || exit.orElse(-1) != 0) {
      throw new StackException(
          "Cannot format the broker's data folder [%s], exit code %s; end of the log:%n%s"
              .formatted(settings.data(), exit, tool.logTail(30)));
    }
  }

  private void awaitReady(ChildProcess started) {
    // A client that meets a closed port warns in the log of the test; so look at the port first.
    boolean open =
        Wait.until(PATIENCE, () -> !started.isAlive() || !FreePorts.isFree(settings.port()));
    if (!open || !started.isAlive()) {
      throw notReady(started, null);
    }
    try (Admin admin = admin()) {
      admin.describeCluster().nodes().get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    } catch (Exception failure) {
      StackException notReady = notReady(started, failure);
      keepInterrupt(failure); // not before: what ends the broker has to wait for its end
      throw notReady;
    }
  }

  private static void keepInterrupt(Exception failure) {
    if (failure instanceof InterruptedException) {
      Thread.currentThread().interrupt();
    }
  }

  private StackException notReady(ChildProcess started, @Nullable Exception cause) {
    String text =
        "The broker (%s, log %s) is %s but doesn't answer; end of the log:%n%s"
            .formatted(
                bootstrapServers(),
                started.logFile(),
                started.isAlive() ? "running" : "dead, exit code " + started.exitCode(),
                started.logTail(30));
    started.kill();
    return cause == null ? new StackException(text) : new StackException(text, cause);
  }

  private Admin admin() {
    Map<String, Object> client = new HashMap<>();
    client.put("bootstrap.servers", bootstrapServers());
    return Admin.create(client);
  }

  private record JvmSize(int heapMegabytes, boolean fullSpeed) {}

  /** Prepares a broker. For one thread. */
  public static final class Builder {

    private final Map<String, String> extra = new LinkedHashMap<>();
    private int heapMegabytes = 256;
    private boolean fullSpeed;
    private int port;
    private int nodes = 1;
    private @Nullable Detour detour;
    private boolean detourReachesAllNodes;

    private Builder() {}

    /** Sets a broker property; it wins over ours. */
    public Builder setting(String key, String value) {
      extra.put(key, value);
      return this;
    }

    /** Listens for clients on this port instead of a free one. */
    public Builder port(int fixed) {
      this.port = fixed;
      return this;
    }

    /**
     * Listens on a second port as well, and sends the clients that came there to {@code address}
     * from then on, for example that of a proxy.
     *
     * @param login who may come there, over TLS; null for everybody, in plain text
     */
    public Builder detour(int listenerPort, String address, @Nullable ScramLogin login) {
      this.detour = new Detour(listenerPort, address, login);
      return this;
    }

    /**
     * Lets the clients of the detour reach the other brokers too, each directly on a second port.
     * Otherwise they see only the first broker.
     */
    public Builder detourReachesAllNodes() {
      this.detourReachesAllNodes = true;
      return this;
    }

    /**
     * Starts a cluster of this many brokers, each also a controller. Topics that Kafka or Connect
     * creates with the default replication factor get up to three replicas. A fixed port and a
     * detour apply to the first broker, which {@link #start} returns.
     */
    public Builder nodes(int number) {
      if (number < 1) {
        throw new IllegalArgumentException("A cluster needs at least one broker: " + number);
      }
      this.nodes = number;
      return this;
    }

    /** Largest heap in megabytes; 256 if not set. */
    public Builder heapMegabytes(int megabytes) {
      this.heapMegabytes = megabytes;
      return this;
    }

    /** Lets the JVM compile as in production; slower to start, for benchmarks. */
    public Builder fullSpeed(boolean on) {
      this.fullSpeed = on;
      return this;
    }

    /**
     * Formats a data folder below the work folder, starts the broker and returns when it answers
     * clients: about 5 to 10 seconds on two cores.
     *
     * @throws StackException if the port is taken, the runtime isn't built or the broker doesn't
     *     answer in two minutes; no process is left then
     */
    public KafkaBroker start(WorkFolder folder) {
      int clientPort = port == 0 ? FreePorts.next() : port;
      FreePorts.requireFree("broker", clientPort);
      List<Integer> controllerPorts = Stream.generate(FreePorts::next).limit(nodes).toList();
      List<KafkaBroker> cluster = new ArrayList<>();
      for (int node = 1; node <= nodes; node++) {
        String name = node == 1 ? "broker" : "broker-" + node;
        Map<String, String> own =
            new HashMap<>(
                nodes == 1 ? Map.of() : BrokerSettings.ofClusterNode(node, controllerPorts));
        own.putAll(extra);
        BrokerSettings settings =
            new BrokerSettings(
                node == 1 ? clientPort : FreePorts.next(),
                controllerPorts.get(node - 1),
                node == 1 ? detour : detourOfFurtherNode(),
                folder.folder(name),
                own);
        cluster.add(
            new KafkaBroker(
                folder, name, settings, new JvmSize(heapMegabytes, fullSpeed), cluster));
      }
      try {
        cluster.forEach(KafkaBroker::format);
        cluster.forEach(KafkaBroker::launch); // none is ready without a quorum
        cluster.forEach(broker -> broker.awaitReady(broker.running()));
      } catch (RuntimeException failure) {
        cluster.get(0).close();
        throw failure;
      }
      return cluster.get(0);
    }

    private @Nullable Detour detourOfFurtherNode() {
      if (detour == null || !detourReachesAllNodes) {
        return null;
      }
      int listenerPort = FreePorts.next();
      return new Detour(listenerPort, "127.0.0.1:" + listenerPort, detour.login());
    }
  }
}
