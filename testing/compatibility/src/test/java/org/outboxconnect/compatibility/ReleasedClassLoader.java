package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Enumeration;

/**
 * Runs a test class against released jars. Product classes come from those jars or not at all; the
 * JDK, libraries and other test classes are shared with the test.
 */
final class ReleasedClassLoader extends URLClassLoader {

  private final String adapter;

  private ReleasedClassLoader(Collection<Path> jars, Class<?> adapter) throws IOException {
    super(new URL[] {location(adapter)}, adapter.getClassLoader());
    for (Path jar : jars) {
      addURL(jar.toRealPath().toUri().toURL());
    }
    this.adapter = adapter.getName();
  }

  /** Creates an instance of {@code adapter} that is linked to the classes of {@code jars}. */
  static <T extends Adapter> T instantiate(
      Collection<Path> jars, Class<T> type, Class<? extends T> adapter) throws Exception {
    ClassLoader loader = new ReleasedClassLoader(jars, adapter); // open until the JVM exits
    T instance = type.cast(loader.loadClass(adapter.getName()).getConstructor().newInstance());
    assertThat(instance.productClass().getClassLoader())
        .as("origin of %s", instance.productClass())
        .isSameAs(loader);
    return instance;
  }

  private static URL location(Class<?> type) {
    return type.getProtectionDomain().getCodeSource().getLocation();
  }

  @Override
  protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
    boolean product =
        name.startsWith("org.outboxconnect.") && !name.startsWith(getClass().getPackageName());
    if (!product && !name.equals(adapter) && !name.startsWith(adapter + "$")) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      return loaded != null ? loaded : findClass(name);
    }
  }

  /** The working tree may have service providers that the release lacks. */
  @Override
  public Enumeration<URL> getResources(String name) throws IOException {
    return name.startsWith("META-INF/services/org.outboxconnect.")
        ? findResources(name)
        : super.getResources(name);
  }

  /** Calls the product through API that both the release and the working tree have. */
  public interface Adapter {
    /** Any product class that this adapter is linked to. */
    Class<?> productClass();
  }
}
