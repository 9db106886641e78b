package org.outboxconnect.contract.internal;

import static java.util.Objects.requireNonNullElse;

import java.io.IOException;
import java.io.InputStream;
import java.net.URL;
import java.net.URLConnection;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.jar.Attributes;
import java.util.jar.JarFile;
import java.util.jar.Manifest;

/**
 * Finds jars of several releases on one class path. This can happen after an upgrade: the file
 * names contain the version, so unpacking a release does not overwrite the jars of an earlier
 * release.
 */
public final class MixedReleases {

  private MixedReleases() {}

  /**
   * Returns a description of the problem if this class loader has Outbox Connect jars of several
   * versions. The versions are read from the jars' manifests, so the file names do not matter.
   */
  public static Optional<Hinted> in(ClassLoader loader) {
    Map<String, List<String>> jars = new TreeMap<>();
    for (URL manifest : loader.resources(JarFile.MANIFEST_NAME).toList()) {
      ourVersion(manifest)
          .ifPresent(version ->
              jars.computeIfAbsent(version, key -> new ArrayList<>()).add(jar(manifest)));
    }
    return jars.size() < 2 ? Optional.empty() : Optional.of(describe(jars));
  }

  private static Optional<String> ourVersion(URL manifest) {
    try {
      URLConnection connection = manifest.openConnection();
      // Turn caching off, because a cached connection would keep the jar file open.
      connection.setUseCaches(false);
      try (InputStream content = connection.getInputStream()) {
        Attributes entries = new Manifest(content).getMainAttributes();
        return Optional.ofNullable(entries.getValue(Attributes.Name.IMPLEMENTATION_VERSION))
            .filter(version -> isOurs(entries));
      }
    } catch (IOException | SecurityException unreadable) {
      // Ignore this jar. Another library's broken manifest or signature must not stop the relay.
      return Optional.empty();
    }
  }

  /**
   * Whether a manifest belongs to a jar of Outbox Connect, judging by its title or its module name.
   * A match of either attribute is enough. Neither attribute alone finds all jars: the titles of
   * the tools' jars lack the usual prefix, and an old jar can lack a module name.
   */
  private static boolean isOurs(Attributes entries) {
    return text(entries, "Implementation-Title").startsWith("Outbox Connect: ")
        || text(entries, "Automatic-Module-Name").startsWith("org.outboxconnect.");
  }

  private static String text(Attributes entries, String name) {
    return requireNonNullElse(entries.getValue(name), "");
  }

  private static String jar(URL manifest) {
    return manifest.getPath().replaceAll("^file:|!?/META-INF/MANIFEST\\.MF$", "");
  }

  private static Hinted describe(Map<String, List<String>> jars) {
    StringJoiner releases = new StringJoiner(", ");
    jars.forEach((version, files) -> {
      String more = files.size() == 1 ? "" : " and %s more".formatted(files.size() - 1);
      releases.add("%s in [%s]%s".formatted(version, files.get(0), more));
    });
    return new Hinted(
        "Several releases of Outbox Connect are on one class path, which would mix their classes: "
            + releases,
        "keep one release, delete the jars of the others with the libraries that came with them, and restart the worker or tool");
  }
}
