package org.outboxconnect.contract.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.jar.JarFile;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class MixedReleasesTest {

  private static final String LIBRARY = "Implementation-Title: Outbox Connect: relay";
  private static final String TOOL = "Automatic-Module-Name: org.outboxconnect.operations";

  private final List<URL> classPath = new ArrayList<>();

  @TempDir Path folder;

  @Test
  void should_name_each_release_and_where_it_is_when_there_are_two() throws IOException {
    Path tool = jar("outboxctl.jar", TOOL, "0.6.0");
    Path old = jar("renamed.jar", LIBRARY, "0.1.0-SNAPSHOT");
    jar("outbox-sql.jar", LIBRARY, "0.1.0-SNAPSHOT");

    assertThat(find().orElseThrow().message())
        .contains("0.1.0-SNAPSHOT in [%s] and 1 more, 0.6.0 in [%s]. [Hint: ".formatted(old, tool));
  }

  @Test
  void should_find_nothing_when_the_other_versions_are_not_ours() throws IOException {
    jar("outbox-relay.jar", LIBRARY, "0.6.0");
    jar("copy-of-outbox-relay.jar", LIBRARY, "0.6.0");
    jar("outbox-custom-1.0.jar", "Implementation-Title: Outbox Connectors of Example", "1.0");
    jar("broken.jar", "not a manifest", "2.0");

    assertThat(find()).isEmpty();
  }

  private Optional<Hinted> find() throws IOException {
    try (URLClassLoader loader = new URLClassLoader(classPath.toArray(URL[]::new), null)) {
      return MixedReleases.in(loader);
    }
  }

  private Path jar(String name, String entry, String version) throws IOException {
    Path jar = folder.resolve(name);
    try (ZipOutputStream zip = new ZipOutputStream(Files.newOutputStream(jar))) {
      zip.putNextEntry(new ZipEntry(JarFile.MANIFEST_NAME));
      zip.write("%s\nImplementation-Version: %s\n".formatted(entry, version).getBytes(UTF_8));
    }
    classPath.add(jar.toUri().toURL());
    return jar;
  }
}
