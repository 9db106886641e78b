package org.outboxconnect.stack.process;

import java.io.IOException;
import java.lang.System.Logger.Level;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Measures a Connect worker with JaCoCo's agent, for {@code scripts/coverage}. The data is fetched
 * over a socket, because workers end by SIGKILL, and the agent then cannot write a file.
 *
 * @param folder contains the agent, and receives the execution data
 * @param port where the worker's agent listens
 */
record WorkerCoverage(Path folder, int port) {

  private static final int TIMEOUT_MILLIS = 2_000;

  /** The header of JaCoCo's protocol, and its command to send the data without resetting it. */
  private static final byte[] DUMP = {0x01, (byte) 0xC0, (byte) 0xC0, 0x10, 0x07, 0x40, 1, 0};

  /** The last byte of a complete answer. It is not valid in a file. */
  private static final byte DONE = 0x20;

  /** Returns null unless the profile {@code coverage} is on and the command starts a worker. */
  static @Nullable WorkerCoverage of(List<String> command) {
    String folder = System.getProperty("outbox.coverage");
    return folder != null && command.contains("org.apache.kafka.connect.cli.ConnectDistributed")
        ? new WorkerCoverage(Path.of(folder), FreePorts.next())
        : null;
  }

  /** Returns the worker's command line with the agent. */
  List<String> addTo(List<String> command) {
    List<String> measured = new ArrayList<>(command);
    // JDK 17 can crash when an agent meets archived classes.
    measured.removeIf(word -> word.matches("-XX:(SharedArchiveFile|DumpLoadedClassList)=.*"));
    measured.add(
        1,
        "-javaagent:%s=includes=org.outboxconnect.*,output=tcpserver,address=%s,port=%s"
            .formatted(
                folder.resolve("agent.jar"),
                InetAddress.getLoopbackAddress().getHostAddress(),
                port));
    return measured;
  }

  /** Saves what the worker has run so far. A worker that does not answer is left out. */
  void save() {
    try (Socket agent = new Socket()) {
      agent.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), TIMEOUT_MILLIS);
      agent.setSoTimeout(TIMEOUT_MILLIS);
      agent.getOutputStream().write(DUMP);
      agent.shutdownOutput();
      byte[] answer = agent.getInputStream().readAllBytes();
      int last = answer.length - 1;
      if (last > 0 && answer[last] == DONE) {
        Path file = folder.resolve("worker-" + UUID.randomUUID() + ".exec");
        Files.write(file, Arrays.copyOf(answer, last));
      }
    } catch (IOException frozenOrGone) {
      System.getLogger(WorkerCoverage.class.getName())
          .log(Level.WARNING, "The coverage of a worker is missing: {0}", frozenOrGone);
    }
  }
}
