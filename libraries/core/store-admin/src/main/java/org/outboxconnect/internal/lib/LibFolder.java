package org.outboxconnect.internal.lib;

import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import java.net.MalformedURLException;
import java.net.URISyntaxException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.contract.internal.MixedReleases;

/**
 * Runs a program with additional jars on its class path. The jars come from the folder {@code lib}
 * that lies beside the program's own jar. This class is needed because {@code java -jar} has no
 * option for adding jars to the class path.
 */
public final class LibFolder {

  /**
   * The name of the class loader that includes the folder's jars. The program checks its class
   * loader for this name, to detect that it is already running with those jars.
   */
  private static final String LOADER = "outbox-tool-with-lib";

  /**
   * The exit code for a broken installation. The launcher script that starts the tool uses the same
   * code.
   */
  private static final int CANNOT_START = 127;

  private LibFolder() {}

  /**
   * Calls the program's main method again, in a new class loader that includes the folder's jars,
   * and then returns true. If there are no such jars, or if the program is already running with
   * them, this method does nothing and returns false.
   */
  public static boolean runsAgain(Class<?> main, String[] arguments) {
    if (LOADER.equals(main.getClassLoader().getName())) {
      return false;
    }
    List<Path> jars = ownJar(main).map(LibFolder::classPath).orElse(List.of());
    if (jars.size() < 2) {
      return false;
    }
    run(main, jars.stream().map(LibFolder::url).toArray(URL[]::new), arguments);
    return true;
  }

  private static Optional<Path> ownJar(Class<?> main) {
    CodeSource source = main.getProtectionDomain().getCodeSource();
    try {
      return Optional.of(Path.of(source.getLocation().toURI())).filter(Files::isRegularFile);
    } catch (URISyntaxException | IllegalArgumentException noFile) {
      return Optional.empty();
    }
  }

  /**
   * Returns the tool's jar, followed by the additional jars. The additional jars come from two
   * places:
   *
   * <ul>
   *   <li>The folder {@code lib} beside the tool's jar.
   *   <li>The folder that contains the tool's jar, if the tool is part of an unpacked release. A
   *       release keeps the jars of all its tools in one folder, which is also named {@code lib}.
   *       This method leaves out the jars of the other tools. A jar belongs to a tool if the
   *       release's folder {@code bin} has a launcher script of the same name.
   * </ul>
   */
  private static List<Path> classPath(Path jar) {
    // The tool's jar comes first, so that the libraries in it take precedence over those in the
    // other jars.
    List<Path> jars = new ArrayList<>(List.of(jar));
    jars.addAll(jarsIn(jar.resolveSibling("lib")));
    if (isReleasedTool(jar)) {
      jarsIn(jar.resolveSibling(".")).stream()
          .filter(other -> !isReleasedTool(other))
          .forEach(jars::add);
    }
    return jars;
  }

  private static boolean isReleasedTool(Path jar) {
    return Files.isRegularFile(
        jar.resolveSibling("../bin/" + jar.getFileName().toString().replaceFirst("\\.jar$", "")));
  }

  /** Lists the jars of a folder, sorted by name. */
  private static List<Path> jarsIn(Path folder) {
    if (!Files.isDirectory(folder)) {
      return List.of();
    }
    try (Stream<Path> files = Files.list(folder)) {
      return files.filter(file -> file.toString().endsWith(".jar")).sorted().toList();
    } catch (IOException unreadable) {
      throw new IllegalStateException("Cannot list [%s]".formatted(folder), unreadable);
    }
  }

  private static URL url(Path file) {
    try {
      return file.toUri().toURL();
    } catch (MalformedURLException impossible) {
      throw new IllegalStateException(impossible);
    }
  }

  private static void run(Class<?> main, URL[] urls, String[] arguments) {
    ClassLoader loader = new URLClassLoader(LOADER, urls, ClassLoader.getPlatformClassLoader());
    MixedReleases.in(loader).ifPresent(LibFolder::refuse);
    Thread.currentThread()
        .setContextClassLoader(loader); // JDBC looks for drivers through the context class loader.
    try {
      loader
          .loadClass(main.getName())
          .getMethod("main", String[].class)
          .invoke(null, (Object) arguments);
    } catch (InvocationTargetException thrown) {
      throw new IllegalStateException("The program failed", thrown.getCause());
    } catch (ReflectiveOperationException impossible) {
      throw new IllegalStateException("Cannot start with the jars in lib/", impossible);
    }
  }

  private static void refuse(Hinted problem) {
    System.err.println(problem.message());
    System.exit(CANNOT_START);
  }
}
