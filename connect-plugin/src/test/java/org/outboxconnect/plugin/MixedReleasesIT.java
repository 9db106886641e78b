package org.outboxconnect.plugin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.Configurable;
import org.apache.kafka.common.config.ConfigValue;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceConnector;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The slim archive, unpacked into a folder that still has the folder of 0.4.0 or earlier. */
@Tag("ci")
class MixedReleasesIT {

  private static final String OLD = "0.1.0-SNAPSHOT";
  private static final String VERSION = System.getProperty("outbox.version");
  private static final String[] MESSAGE = {"outbox-connect-slim-" + OLD, VERSION + " in [", "Hint"};

  @TempDir static Path folder;
  private static URLClassLoader plugin;

  @BeforeAll
  static void unpackBoth() throws IOException {
    Archive archive = Archive.zip("outbox-connect-slim", folder);
    for (Path jar : archive.jars()) {
      Path old = jar.getParent().resolveSibling("outbox-connect-slim-" + OLD);
      makeOld(Files.copy(jar, Files.createDirectories(old).resolve(jar.getFileName())));
    }
    List<URL> urls = new ArrayList<>();
    for (Path jar : archive.jars()) { // sorted by path, as Connect does
      urls.add(jar.toUri().toURL());
    }
    plugin = new URLClassLoader(urls.toArray(URL[]::new), new WithoutOurClasses());
  }

  @AfterAll
  static void close() throws IOException {
    plugin.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"OutboxCdcSource", "PollingOutboxSource"})
  void should_refuse_a_connector_and_its_tasks_by_name(String name) throws Exception {
    SourceConnector connector = (SourceConnector) create("org.outboxconnect.connect." + name);

    assertThat(connector.getClass().getProtectionDomain().getCodeSource().getLocation().getPath())
        .as("the old classes have no check, so the new ones must come first")
        .doesNotContain(OLD);
    assertThat(connector.validate(Map.of()).configValues())
        .flatMap(ConfigValue::errorMessages)
        .anySatisfy(error -> assertThat(error).contains(MESSAGE));
    assertRefused(() -> connector.start(Map.of()));
    var task = connector.taskClass().getConstructor().newInstance();
    assertRefused(() -> task.start(Map.of()));
  }

  @ParameterizedTest
  @ValueSource(strings = {"OutboxGuard", "OutboxHeaders", "OutboxRecord"})
  void should_refuse_an_smt_by_name(String name) throws Exception {
    Configurable smt = (Configurable) create("org.outboxconnect.smt." + name);

    assertRefused(() -> smt.configure(Map.of()));
  }

  private static void assertRefused(Runnable start) {
    assertThatThrownBy(start::run)
        .isInstanceOf(ConnectException.class)
        .hasMessageContainingAll(MESSAGE);
  }

  private static Object create(String name) throws ReflectiveOperationException {
    return plugin.loadClass(name).getConstructor().newInstance();
  }

  private static void makeOld(Path jar) throws IOException {
    try (FileSystem zip = FileSystems.newFileSystem(jar)) {
      Path manifest = zip.getPath("META-INF/MANIFEST.MF");
      Files.writeString(manifest, Files.readString(manifest).replace(VERSION, OLD));
    }
  }

  /** Like a worker, it supplies Kafka but none of the plugin's classes. */
  private static final class WithoutOurClasses extends ClassLoader {

    WithoutOurClasses() {
      super(MixedReleasesIT.class.getClassLoader());
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (name.startsWith("org.outboxconnect.")) {
        throw new ClassNotFoundException(name);
      }
      return super.loadClass(name, resolve);
    }
  }
}
