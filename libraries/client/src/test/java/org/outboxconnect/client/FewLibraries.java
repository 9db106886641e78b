package org.outboxconnect.client;

import java.io.File;
import java.net.MalformedURLException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;

/**
 * A class loader like that of a service which has this module, jackson-core and little else; it
 * doesn't see the class path of the test.
 */
final class FewLibraries {

  /** Stands for the jars of Jackson 3, which have the names of those of Jackson 2. */
  static final String JACKSON_3 = "jackson 3";

  private FewLibraries() {}

  /**
   * Runs a class of this package in such a service.
   *
   * @param libraries beginnings of the names of further jars that the service has
   */
  static String run(Class<? extends Callable<String>> task, String... libraries) throws Exception {
    try (URLClassLoader loader =
        new URLClassLoader(urls(libraries), ClassLoader.getPlatformClassLoader())) {
      return ((Callable<?>) loader.loadClass(task.getName()).getConstructor().newInstance())
          .call()
          .toString();
    }
  }

  private static URL[] urls(String... libraries) throws MalformedURLException {
    List<String> jars = new ArrayList<>(Arrays.asList(libraries));
    jars.add("jackson-core-");
    List<URL> urls = new ArrayList<>();
    for (String entry : System.getProperty("java.class.path").split(File.pathSeparator, -1)) {
      Path path = Path.of(entry);
      String name = path.getFileName().toString();
      boolean ours =
          path.endsWith("libraries/client/target/classes")
              || path.endsWith("libraries/core/event-contract/target/classes")
              || path.endsWith("libraries/core/sql-dialects/target/classes")
              || path.endsWith("admin/target/classes")
              || name.matches("outbox-(event-contract|sql|store-admin)-.*")
              || name.equals("test-classes");
      boolean jackson3 = path.toString().contains("/tools/jackson/");
      if (ours
          || jars.stream()
              .anyMatch(jar -> jackson3 ? jar.equals(JACKSON_3) : name.startsWith(jar))) {
        urls.add(path.toUri().toURL());
      }
    }
    return urls.toArray(URL[]::new);
  }
}
