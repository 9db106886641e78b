package org.outboxconnect.it.cdc;

import static java.lang.constant.ConstantDescs.INIT_NAME;
import static java.lang.constant.ConstantDescs.MTD_void;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.lang.classfile.ClassFile;
import java.lang.constant.ClassDesc;
import java.nio.file.FileSystem;
import java.nio.file.FileSystems;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipOutputStream;
import org.apache.kafka.common.config.provider.ConfigProvider;
import org.apache.kafka.common.config.provider.DirectoryConfigProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.it.polling.Tools;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.Programs;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.testing.RequiredTool;

/**
 * The procedure for MSK Connect in docs/guides/managed-postgres.md. The REST API only stands in for
 * the service's call that creates a connector: outboxctl never gets its address.
 */
@Tag("extended")
@RequiredTool("java-17")
class RestrictedWorkerIT {

  /** Stands in for a cloud's config provider, which a worker finds only in the plugin's archive. */
  private static final String PROVIDER = "com.example.SecretsProvider";

  private static final List<String> RELAYS = List.of("cdc", "polling");

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @TempDir Path files;

  @Test
  void should_deliver_every_event_when_the_connectors_are_recreated_without_their_offsets()
      throws Exception {
    Path zip = archiveWithProvider();
    List<ConnectorFile> connectors = new ArrayList<>();
    for (String relay : RELAYS) {
      connectors.add(installAndRender(relay + "shop", relay));
    }
    for (int round = 1; round <= 2; round++) {
      for (ConnectorFile connector : connectors) {
        write(connector.name(), round);
      }
      try (WorkFolder folder = WorkFolder.create();
          ConnectCluster connect =
              worker(zip, "restricted" + round)
                  .start(folder, PIPELINE.stack().workersBootstrapServers())) {
        connectors.forEach(connect.rest()::create);
        for (ConnectorFile connector : connectors) {
          try (TopicReader reader = PIPELINE.reader(connector.name() + ".events")) {
            assertThat(TopicFaults.numbers(reader, round)).hasSize(round).isSorted();
          }
          assertThat(outboxctl("status", connector.name())).contains("Nothing needs attention");
        }
      }
    }
  }

  private Path archiveWithProvider() throws Exception {
    Path zip = Files.copy(CdcPipeline.archive(), files.resolve("plugin.zip"));
    String top = "outbox-connect-%s".formatted(System.getProperty("outbox.version"));
    try (FileSystem archive = FileSystems.newFileSystem(zip);
        var jar =
            new ZipOutputStream(Files.newOutputStream(archive.getPath(top, "provider.jar")))) {
      jar.putNextEntry(new ZipEntry(PROVIDER.replace('.', '/') + ".class"));
      jar.write(providerClass());
      jar.putNextEntry(new ZipEntry("META-INF/services/" + ConfigProvider.class.getName()));
      jar.write(PROVIDER.getBytes(UTF_8));
    }
    return zip;
  }

  /** Builds an empty subclass of Kafka's provider, because the worker cannot load a test class. */
  private static byte[] providerClass() {
    ClassDesc parent = ClassDesc.of(DirectoryConfigProvider.class.getName());
    return ClassFile.of()
        .build(
            ClassDesc.of(PROVIDER),
            type ->
                type.withVersion(ClassFile.JAVA_17_VERSION, 0)
                    .withSuperclass(parent)
                    .withMethodBody(
                        INIT_NAME,
                        MTD_void,
                        ClassFile.ACC_PUBLIC,
                        code ->
                            code.aload(0).invokespecial(parent, INIT_NAME, MTD_void).return_()));
  }

  private ConnectorFile installAndRender(String name, String relay) throws Exception {
    PIPELINE.stack().postgres().createDatabase(name);
    Files.writeString(files.resolve("password"), CdcPipeline.PASSWORD);
    String options = "--name %1$s --relay %2$s --db-user %1$s_connector".formatted(name, relay);
    outboxctl("install --yes --writer %s %s".formatted(CdcPipeline.SERVICE, options), name);
    return ConnectorFile.parse(
        outboxctl(
            "config render %s --db-password-ref ${secrets:%s:password} --set config.action.reload=none"
                .formatted(options, files),
            name));
  }

  private static ConnectCluster.Builder worker(Path zip, String group) {
    ConnectCluster.Builder worker =
        ConnectCluster.builder()
            .connectVersion("3.7")
            .java(Programs.onPath("java-17", "link this name to the program java of a JDK 17"))
            .pluginArchive(zip)
            // Connect's defaults, and what the service decides.
            .pluginDiscovery("hybrid_warn")
            .workerSetting("scheduled.rebalance.max.delay.ms", "300000")
            .workerSetting("group.id", group)
            // The procedure's worker configuration.
            .workerSetting("key.converter", "org.apache.kafka.connect.storage.StringConverter")
            .workerSetting("value.converter", "org.apache.kafka.connect.storage.StringConverter")
            .workerSetting("offset.flush.interval.ms", "5000")
            .workerSetting("config.providers", "secrets")
            .workerSetting("config.providers.secrets.class", PROVIDER);
    for (String store : List.of("config", "offset", "status")) {
      worker.workerSetting(store + ".storage.topic", group + "-" + store);
    }
    return worker;
  }

  private static void write(String database, int number) throws SQLException {
    try (Connection connection = PIPELINE.stack().postgres().dataSource(database).getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute(
          "SELECT outbox_connect.outbox_write('%s', 'a', 'Made', '\"%d x\"'::jsonb)"
              .formatted(database, number));
    }
  }

  private String outboxctl(String arguments, String database) throws Exception {
    PostgresServer server = PIPELINE.stack().postgres();
    String url =
        " --url postgres://%s:%s@%s:%d/%s"
            .formatted(server.user(), server.password(), server.host(), server.port(), database);
    ProcessBuilder command = new ProcessBuilder(Tools.command(Tools.OUTBOXCTL, arguments + url));
    command.environment().put("OUTBOX_DB_PASSWORD", CdcPipeline.PASSWORD);
    Path errors = files.resolve("errors");
    Process process = command.redirectError(errors.toFile()).start();
    String output = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as("%s%s", output, Files.readString(errors)).isZero();
    return output;
  }
}
