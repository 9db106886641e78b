package org.outboxconnect.monitor.internal.command;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.outboxconnect.stack.process.ChildProcess;
import org.outboxconnect.stack.process.WorkFolder;

/** Runs a jar with the JVM of the tests and the heap that the monitor is made for. */
final class JarProcess {

  private JarProcess() {}

  static ChildProcess start(
      String name,
      Path jar,
      Map<String, String> environment,
      WorkFolder work,
      String... arguments) {
    String java = Path.of(System.getProperty("java.home"), "bin", "java").toString();
    List<String> command =
        new ArrayList<>(
            List.of(java, "-Xmx32m", "-XX:TieredStopAtLevel=1", "-jar", jar.toString()));
    command.addAll(List.of(arguments));
    return ChildProcess.start(name, command, environment, work.path(), work.log(name));
  }
}
