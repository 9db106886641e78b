package org.outboxconnect.stack.document;

import static java.util.Objects.requireNonNull;

import com.mongodb.client.MongoClient;
import com.mongodb.client.MongoClients;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.bson.Document;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.Programs;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/**
 * A replica set without authentication. It needs {@code mongod} on the PATH and MongoDB's driver on
 * the class path, and ends with this JVM at the latest.
 */
public final class MongoServer implements AutoCloseable {

  private final String program =
      Programs.onPath("mongod", "install MongoDB, for example conda-forge's package mongodb")
          .toString();
  private final WorkFolder folder = WorkFolder.create();
  private final List<Integer> ports;
  private final List<String> options;
  private final Map<Integer, ChildProcess> processes = new ConcurrentHashMap<>();

  private MongoServer(int members, List<String> options) {
    this.ports = Stream.generate(FreePorts::next).limit(members).toList();
    this.options = options;
  }

  /** Starts the members with these options of mongod, and waits for a primary. */
  public static MongoServer start(int members, String... options) {
    return start(members, false, options);
  }

  /** Starts a primary, a secondary and an arbiter. */
  public static MongoServer startWithArbiter(String... options) {
    return start(3, true, options);
  }

  private static MongoServer start(int members, boolean hasArbiter, String... options) {
    MongoServer server = new MongoServer(members, List.of(options));
    try {
      server.ports.forEach(server::restart);
      server.initiate(hasArbiter);
      return server;
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
  }

  private void initiate(boolean hasArbiter) {
    Document config =
        new Document("_id", "rs0")
            .append(
                "members",
                ports.stream()
                    .map(port ->
                        new Document("_id", ports.indexOf(port))
                            .append(
                                "arbiterOnly",
                                hasArbiter && ports.indexOf(port) == ports.size() - 1)
                            .append("host", Listeners.HOST + ":" + port))
                    .toList())
            .append(
                "settings",
                new Document("electionTimeoutMillis", 3_000)
                    .append("heartbeatIntervalMillis", 500));
    try (MongoClient first = MongoClients.create(url("admin", port()))) {
      first.getDatabase("admin").runCommand(new Document("replSetInitiate", config));
    }
    try (MongoClient client = MongoClients.create(url("admin"))) {
      Wait.require(
          "a primary",
          Listeners.START,
          () ->
              client
                  .getDatabase("admin")
                  .runCommand(new Document("hello", 1))
                  .getBoolean("isWritablePrimary"));
    }
  }

  /** Starts the member of this port with its data, also after {@link #kill}. */
  public void restart(int port) {
    List<String> command =
        new ArrayList<>(
            List.of(
                program,
                "--replSet",
                "rs0",
                "--bind_ip",
                Listeners.HOST,
                "--port",
                Integer.toString(port),
                "--dbpath",
                folder.folder("data-" + port).toString(),
                "--nounixsocket"));
    command.addAll(options);
    processes.put(port, Listeners.start("mongod-" + port, command, Map.of(), folder, port));
  }

  /** Sends SIGKILL to the member of this port. */
  public void kill(int port) {
    requireNonNull(processes.get(port)).kill();
  }

  /** Of the first member. */
  public int port() {
    return ports.get(0);
  }

  /** For the whole replica set. */
  public String url(String database) {
    return ports.stream()
        .map(port -> Listeners.HOST + ":" + port)
        .collect(Collectors.joining(",", "mongodb://", "/" + database + "?replicaSet=rs0"));
  }

  /** For one port, such as a proxy's. */
  public static String url(String database, int port) {
    return "mongodb://%s:%d/%s?directConnection=true".formatted(Listeners.HOST, port, database);
  }

  @Override
  public void close() {
    processes.values().forEach(ChildProcess::kill);
    folder.close();
  }
}
