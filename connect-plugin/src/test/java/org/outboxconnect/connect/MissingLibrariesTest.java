package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.InputStream;
import java.util.Map;
import org.apache.kafka.connect.source.SourceConnector;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The slim archive in a plugin folder that lacks a library. */
class MissingLibrariesTest {

  @ParameterizedTest
  @CsvSource({
    "PollingOutboxSource, org.postgresql., PostgreSQL JDBC driver",
    "OutboxCdcSource,     org.postgresql., PostgreSQL JDBC driver",
    "OutboxCdcSource,     io.debezium.,    Debezium's PostgreSQL connector"
  })
  void should_name_the_library_in_the_validation(String name, String missing, String library)
      throws Exception {
    SourceConnector connector =
        new PluginFolder(missing)
            .loadClass("org.outboxconnect.connect." + name)
            .asSubclass(SourceConnector.class)
            .getConstructor()
            .newInstance();
    Map<String, String> settings =
        Map.of(
            "database.hostname",
            "127.0.0.1",
            "database.dbname",
            "shop",
            "database.user",
            "relay",
            name.equals("OutboxCdcSource") ? "topic.prefix" : "table",
            "outbox");

    assertThat(connector.taskClass().getConstructor().newInstance().version()).isNotEmpty();
    assertThat(connector.validate(settings).configValues())
        .filteredOn(value -> !value.errorMessages().isEmpty())
        .singleElement()
        .satisfies(value -> {
          assertThat(value.name()).isEqualTo("connector.class");
          assertThat(value.errorMessages().toString()).contains(library, "full archive");
        });
  }

  /** Defines the plugin's classes itself, so that they cannot see the missing package. */
  private static final class PluginFolder extends ClassLoader {

    private final String missing;

    PluginFolder(String missing) {
      super(MissingLibrariesTest.class.getClassLoader());
      this.missing = missing;
    }

    @Override
    protected Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
      if (name.startsWith(missing)) {
        throw new ClassNotFoundException(name);
      } else if (!name.startsWith("org.outboxconnect.")) {
        return super.loadClass(name, resolve);
      }
      Class<?> loaded = findLoadedClass(name);
      if (loaded != null) {
        return loaded;
      }
      try (InputStream file = getResourceAsStream(name.replace('.', '/') + ".class")) {
        byte[] bytes = file.readAllBytes();
        return defineClass(name, bytes, 0, bytes.length);
      } catch (IOException e) {
        throw new ClassNotFoundException(name, e);
      }
    }
  }
}
