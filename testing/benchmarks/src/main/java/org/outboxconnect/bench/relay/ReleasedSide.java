package org.outboxconnect.bench.relay;

import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.outboxconnect.schema.SchemaScripts;

/** The schema and {@code outbox-cdc.json} of a release that {@code build-baseline.sh} has built. */
public final class ReleasedSide extends OursSide {

  private final Path release;

  /** Takes the folder that has the release's {@code tree} and {@code artifacts}. */
  public ReleasedSide(String database, Path release) {
    super(database, release.resolve("tree/connector-configs/outbox-cdc.json"));
    this.release = release;
  }

  @Override
  void apply(SchemaScripts scripts, Connection connection) throws SQLException {
    try (URLClassLoader jars = new URLClassLoader(jars(), ClassLoader.getPlatformClassLoader())) {
      Class<?> released = jars.loadClass(SchemaScripts.class.getName());
      released
          .getMethod("apply", Connection.class)
          .invoke(released.getField(scripts.name()).get(null), connection);
    } catch (IOException | ReflectiveOperationException e) {
      throw new SQLException("Cannot run the scripts %s of [%s]".formatted(scripts, release), e);
    }
  }

  private URL[] jars() throws IOException {
    List<URL> jars = new ArrayList<>();
    try (Stream<Path> files = Files.list(release.resolve("artifacts"))) {
      for (Path jar : files.filter(file -> file.toString().endsWith(".jar")).toList()) {
        jars.add(jar.toUri().toURL());
      }
    }
    return jars.toArray(URL[]::new);
  }

  /** Hides the TRUNCATE of the previous run, which could keep the relay from advancing its slot. */
  @Override
  void forgetDataFiles(Statement statement) throws SQLException {
    statement.execute("UPDATE outbox_slots SET published_files = NULL, file_lost_at = NULL");
  }

  @Override
  String settledQuery() {
    return "SELECT (SELECT position FROM outbox WHERE published_at IS NULL ORDER BY position DESC LIMIT 1) IS NULL";
  }
}
