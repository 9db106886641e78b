package org.outboxconnect.test.containers;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.wait.strategy.Wait;
import org.testcontainers.images.builder.Transferable;
import org.testcontainers.utility.DockerImageName;

/**
 * A container that runs a Kafka Connect worker in distributed mode, from Apache Kafka's image. The
 * Outbox Connect plugins are installed from an archive that is a resource of this jar.
 */
final class ConnectContainer extends GenericContainer<ConnectContainer> {

  static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final int PORT = 8083;
  private static final String PLUGINS = "/opt/outbox/plugins";
  private static final String PROPERTIES = "/opt/outbox/worker.properties";
  private static final String WORKER =
      """
      bootstrap.servers=%s
      listeners=http://:%d
      plugin.path=%s
      plugin.discovery=service_load
      group.id=outbox-connect
      config.storage.topic=outbox-connect-configs
      config.storage.replication.factor=1
      offset.storage.topic=outbox-connect-offsets
      offset.storage.replication.factor=1
      offset.storage.partitions=1
      status.storage.topic=outbox-connect-status
      status.storage.replication.factor=1
      status.storage.partitions=1
      offset.flush.interval.ms=1000
      key.converter=org.apache.kafka.connect.storage.StringConverter
      value.converter=org.apache.kafka.connect.storage.StringConverter
      """;

  ConnectContainer(DockerImageName image, String bootstrapServers) {
    super(image);
    withExposedPorts(PORT);
    withCopyToContainer(
        Transferable.of(WORKER.formatted(bootstrapServers, PORT, PLUGINS)), PROPERTIES);
    withCommand("/opt/kafka/bin/connect-distributed.sh", PROPERTIES);
    waitingFor(Wait.forHttp("/connectors").forPort(PORT).withStartupTimeout(TIMEOUT));
  }

  @Override
  protected void containerIsCreated(String containerId) {
    try (ZipInputStream archive = new ZipInputStream(resource("outbox-connect.zip"))) {
      for (ZipEntry entry = archive.getNextEntry(); entry != null; entry = archive.getNextEntry()) {
        if (entry.getName().endsWith(".jar")) {
          copyFileToContainer(
              Transferable.of(archive.readAllBytes()), PLUGINS + "/" + entry.getName());
        }
      }
    } catch (IOException e) {
      throw new UncheckedIOException("Cannot read the plugin archive", e);
    }
  }

  String url() {
    return "http://%s:%d".formatted(getHost(), getMappedPort(PORT));
  }

  static InputStream resource(String name) {
    InputStream stream = ConnectContainer.class.getResourceAsStream(name);
    if (stream == null) {
      throw new IllegalStateException(
          "[%s] is missing from outbox-test. [Hint: build it with mvn package]".formatted(name));
    }
    return stream;
  }
}
