package org.outboxconnect.stack.process;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Command line of a child JVM. Immutable.
 *
 * <p>By default a child is made for short tests: only the quick compiler, few threads and a small
 * heap. Benchmarks ask for {@link #fullSpeed(boolean) full speed}.
 */
public final class JavaCommand {

  /** The program {@code java} of this JVM. */
  public static final Path OWN_JAVA = Path.of(System.getProperty("java.home"), "bin", "java");

  private final Path program;
  private final String classPath;
  private final String mainClass;
  private final int heapMegabytes;
  private final boolean fullSpeed;
  private final List<String> options;

  private JavaCommand(
      Path program,
      String classPath,
      String mainClass,
      int heapMegabytes,
      boolean fullSpeed,
      List<String> options) {
    this.program = program;
    this.classPath = classPath;
    this.mainClass = mainClass;
    this.heapMegabytes = heapMegabytes;
    this.fullSpeed = fullSpeed;
    this.options = List.copyOf(options);
  }

  /** Runs a main class from a class path, with at most 256 MB of heap. */
  public static JavaCommand of(String classPath, String mainClass) {
    return of(OWN_JAVA, classPath, mainClass);
  }

  /** The same with the given program {@code java}. */
  static JavaCommand of(Path program, String classPath, String mainClass) {
    return new JavaCommand(program, classPath, mainClass, 256, false, List.of());
  }

  /** Sets the largest heap in megabytes. */
  public JavaCommand heapMegabytes(int megabytes) {
    return new JavaCommand(program, classPath, mainClass, megabytes, fullSpeed, options);
  }

  /** Leaves compiler and garbage collector to the JVM's own choice. */
  public JavaCommand fullSpeed(boolean fullSpeed) {
    return new JavaCommand(program, classPath, mainClass, heapMegabytes, fullSpeed, options);
  }

  /** Adds an option of the JVM, for example {@code -Dname=value}. */
  public JavaCommand option(String option) {
    List<String> more = new ArrayList<>(options);
    more.add(option);
    return new JavaCommand(program, classPath, mainClass, heapMegabytes, fullSpeed, more);
  }

  /** The whole command line, ending with these arguments of the main class. */
  public List<String> arguments(String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(program.toString());
    command.add("-Xmx%dm".formatted(heapMegabytes));
    if (fullSpeed) {
      // A heap that grows during a measurement costs collections.
      command.add("-Xms%dm".formatted(heapMegabytes));
    } else {
      command.addAll(List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"));
    }
    command.addAll(options);
    command.addAll(List.of("-cp", classPath, mainClass));
    Collections.addAll(command, arguments);
    return command;
  }
}
