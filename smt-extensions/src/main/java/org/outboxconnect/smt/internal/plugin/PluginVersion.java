package org.outboxconnect.smt.internal.plugin;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * The version that our plugins report to Connect. It comes from a resource that the build fills in.
 * If that resource is missing, this class throws instead of guessing a version, which also makes
 * the build's tests fail.
 */
public final class PluginVersion {

  private static final String RESOURCE = "/org/outboxconnect/smt/version.properties";

  private static final String CURRENT = read(PluginVersion.class.getResourceAsStream(RESOURCE));

  private PluginVersion() {}

  /** The version of this jar. */
  public static String current() {
    return CURRENT;
  }

  static String read(@Nullable InputStream resource) {
    if (resource == null) {
      throw unusable("is missing");
    }
    Properties properties = new Properties();
    try (resource) {
      properties.load(resource);
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read " + RESOURCE, e);
    }
    String version = properties.getProperty("version", "");
    if (version.isBlank()) {
      throw unusable("contains no version");
    }
    if (version.contains("${")) {
      throw unusable("was packaged without filtering");
    }
    return version;
  }

  private static IllegalStateException unusable(String finding) {
    return new IllegalStateException(
        "Resource [%s] %s. [Hint: build the jar with Maven, which filters it]"
            .formatted(RESOURCE.substring(1), finding));
  }
}
