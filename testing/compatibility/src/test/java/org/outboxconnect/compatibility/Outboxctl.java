package org.outboxconnect.compatibility;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.Reader;
import java.io.StringWriter;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Clock;
import java.util.HashMap;
import java.util.Map;
import org.sqlite.JDBC;

/**
 * Runs a packaged outboxctl with only the given environment. Each jar has a class loader of its
 * own, because a JVM for each command would take minutes.
 */
record Outboxctl(Path jar, Map<String, String> environment) {

  private static final String PACKAGE = "org.outboxconnect.operations.internal.";
  private static final Map<Path, ClassLoader> LOADERS = new HashMap<>(); // open until the JVM exits

  record Result(int exitCode, String out, String err) {}

  /** The arguments are separated by spaces. */
  Result run(String arguments) throws IOException, ReflectiveOperationException {
    StringWriter out = new StringWriter();
    StringWriter err = new StringWriter();
    ClassLoader loader = loader();
    Object terminal =
        loader
            .loadClass(PACKAGE + "cli.Terminal")
            .getConstructors()[0]
            .newInstance(
                new BufferedReader(Reader.nullReader()),
                new PrintWriter(out),
                new PrintWriter(err),
                false,
                environment,
                Clock.systemUTC());
    Thread thread = Thread.currentThread();
    ClassLoader before = thread.getContextClassLoader();
    thread.setContextClassLoader(loader); // Kafka's clients load their plugins with it
    try {
      Object exitCode =
          loader
              .loadClass(PACKAGE + "Outboxctl")
              .getMethod("run", terminal.getClass(), String[].class)
              .invoke(null, terminal, arguments.split(" ", -1));
      return new Result((Integer) exitCode, out.toString(), err.toString());
    } finally {
      thread.setContextClassLoader(before);
    }
  }

  /** Adds SQLite's driver, which a user would put into the folder lib. */
  private ClassLoader loader() throws IOException, ClassNotFoundException {
    URL[] path = {
      jar.toUri().toURL(), JDBC.class.getProtectionDomain().getCodeSource().getLocation()
    };
    ClassLoader loader =
        LOADERS.computeIfAbsent(
            jar, _ -> new URLClassLoader(path, ClassLoader.getPlatformClassLoader()));
    Class.forName(JDBC.class.getName(), true, loader); // registers it with DriverManager
    return loader;
  }
}
