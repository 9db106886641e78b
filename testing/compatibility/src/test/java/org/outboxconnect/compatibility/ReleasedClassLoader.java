package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;

/**
 * Runs a test class against a released jar. Product classes come from that jar or not at all; the
 * JDK, libraries and other test classes are shared with the test.
 */
final class ReleasedClassLoader extends URLClassLoader {

  private final String adapter;

  private ReleasedClassLoader(Path jar, Class<?> adapter) throws IOException {
    super(new URL[] {jar.toUri().toURL(), location(adapter)}, adapter.getClassLoader());
    this.adapter = adapter.getName();
  }

  /** Creates an instance of {@code adapter} that is linked to the classes of {@code jar}. */
  static <T extends Adapter> T instantiate(Path jar, Class<T> type, Class<? extends T> adapter)
      throws Exception {
    ClassLoader loader = new ReleasedClassLoader(jar, adapter); // open until the JVM exits
    T instance = type.cast(loader.loadClass(adapter.getName()).getConstructor().newInstance());
    assertThat(Path.of(location(instance.productClass()).toURI()).toRealPath())
        .as("origin of %s", instance.productClass())
        .isEqualTo(jar.toRealPath());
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

  /** Calls the product through API that both the release and the working tree have. */
  public interface Adapter {
    /** Any product class that this adapter is linked to. */
    Class<?> productClass();
  }
}
