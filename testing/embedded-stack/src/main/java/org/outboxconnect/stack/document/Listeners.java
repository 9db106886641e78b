package org.outboxconnect.stack.document;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.StackException;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** Starts a server process. */
final class Listeners {

  static final String HOST = "127.0.0.1";
  static final Duration START = Duration.ofMinutes(3);

  private Listeners() {}

  /** Returns once it accepts connections. */
  static ChildProcess start(
      String name,
      List<String> command,
      Map<String, String> environment,
      WorkFolder folder,
      int port) {
    ChildProcess process =
        ChildProcess.start(name, command, environment, folder.path(), folder.log(name));
    if (!Wait.until(START, () -> !process.isAlive() || accepts(port)) || !process.isAlive()) {
      process.kill();
      throw new StackException("%s did not start: %s".formatted(name, process.logTail(10)));
    }
    return process;
  }

  private static boolean accepts(int port) throws IOException {
    new Socket(InetAddress.getLoopbackAddress(), port).close();
    return true;
  }
}
