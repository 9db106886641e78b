package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Collections;
import java.util.Enumeration;
import java.util.List;
import java.util.regex.Pattern;
import javassist.ClassMap;
import javassist.bytecode.ClassFile;

/**
 * Runs the test classes named {@code XAdapter} against released jars. Product classes and resources
 * come from those jars or not at all; the JDK, libraries and other test classes are shared with the
 * test.
 */
final class ReleasedClassLoader extends URLClassLoader {

  private static final Pattern ADAPTER =
      Pattern.compile("org\\.outboxconnect\\.compatibility\\.\\w+Adapter(\\$.*)?");
  private static final Pattern IN_PRODUCT_JAR =
      Pattern.compile("/outbox-(?!compatibility)[^/]+\\.jar!");

  private ReleasedClassLoader(Collection<Path> jars, Class<?> adapter) throws IOException {
    super(new URL[] {location(adapter)}, adapter.getClassLoader());
    for (Path jar : jars) {
      addURL(jar.toRealPath().toUri().toURL());
    }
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
    if (!product && !ADAPTER.matcher(name).matches()) {
      return super.loadClass(name, resolve);
    }
    synchronized (getClassLoadingLock(name)) {
      Class<?> loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      return product ? findClass(name) : defineAdapter(name);
    }
  }

  /** Links an adapter to the names that the product's classes have in the release. */
  private Class<?> defineAdapter(String name) throws ClassNotFoundException {
    try (InputStream in = findResource(name.replace('.', '/') + ".class").openStream()) {
      ClassFile adapter = new ClassFile(new DataInputStream(in));
      adapter.renameClass(new ReleasedNames());
      ByteArrayOutputStream bytes = new ByteArrayOutputStream();
      adapter.write(new DataOutputStream(bytes));
      return defineClass(name, bytes.toByteArray(), 0, bytes.size());
    } catch (IOException e) {
      throw new ClassNotFoundException(name, e);
    }
  }

  @Override
  public URL getResource(String name) {
    return resources(name).findFirst().orElse(null);
  }

  /** The working tree may have other service providers, auto-configurations and migrations. */
  @Override
  public Enumeration<URL> getResources(String name) throws IOException {
    List<URL> found = Collections.list(findResources(name));
    getParent()
        .resources(name)
        .filter(url -> !IN_PRODUCT_JAR.matcher(url.toString()).find())
        .forEach(found::add);
    return Collections.enumeration(found);
  }

  /** Gives the released name of a class that is in another package today, or null for any other. */
  @SuppressWarnings("serial")
  private final class ReleasedNames extends ClassMap {
    @Override
    public String get(Object jvmName) {
      String current = jvmName.toString();
      if (!current.startsWith("org/outboxconnect/") || findResource(current + ".class") != null) {
        return null;
      }
      return current
          .replace("/storeadmin/internal/", "/storeadmin/")
          .replace("/diagnosis/internal/observe/", "/monitor/probe/")
          .replace("/diagnosis/internal/rules/", "/monitor/verdict/")
          .replace("/diagnosis/internal/", "/monitor/")
          .replace("/monitor/internal/", "/monitor/");
    }
  }

  /** Calls the product through API that both the release and the working tree have. */
  public interface Adapter {
    /** Any product class that this adapter is linked to. */
    Class<?> productClass();
  }
}
