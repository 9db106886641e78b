package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.testing.Manual;

/** The packaged connector with the keys that security.md adds for TLS, and SCRAM as the login. */
@Tag("extended")
class DatabaseTlsIT {

  private static final String OF_THE_RELAY = " WHERE usename = '" + CdcPipeline.RELAY + "'";

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @TempDir Path folder;

  @Test
  void should_deliver_over_tls_alone_and_refuse_a_server_that_it_can_not_trust() throws Exception {
    ServerCertificate other = ServerCertificate.of("dns:other.example", folder);
    install(other);
    assertThat(PIPELINE.texts("SELECT DISTINCT auth_method FROM pg_hba_file_rules"))
        .containsExactly("scram-sha-256");
    assertThat(
            PIPELINE.texts(
                "SELECT rolpassword FROM pg_authid WHERE rolname = '" + CdcPipeline.RELAY + "'"))
        .singleElement()
        .asString()
        .startsWith("SCRAM-SHA-256$");
    assertThat(errors(trusting(other))).isPositive();
    assertThat(errors(trusting(other).with("database.sslmode", "verify-ca"))).isZero();

    ServerCertificate right = ServerCertificate.of("ip:127.0.0.1", folder);
    install(right);
    assertThat(errors(trusting(other))).isPositive();
    PIPELINE.create(trusting(right));
    PIPELINE.awaitStreaming();
    PIPELINE.write(List.of(OutboxEvent.of("Secret", "1", "Happened", "{}")));

    try (TopicReader reader = PIPELINE.reader("Secret.events")) {
      assertThat(reader.await(1)).hasSize(1);
    }
    assertThat(
            PIPELINE.texts(
                "SELECT ssl || ' ' || version FROM pg_stat_ssl JOIN pg_stat_activity USING (pid)"
                    + OF_THE_RELAY))
        .isNotEmpty()
        .allMatch(line -> line.matches("true TLSv1\\.[23]"));
    assertThat(PIPELINE.texts("SELECT pid FROM pg_stat_replication" + OF_THE_RELAY)).hasSize(1);

    pollWhenWoken();
  }

  /** A relay that listens has sockets of its own below TLS. */
  private static void pollWhenWoken() throws Exception {
    PIPELINE.removeRelay();
    PIPELINE.run("GRANT outbox_poller TO " + CdcPipeline.RELAY, "SELECT outbox_notify(true)");
    PIPELINE.create(
        PIPELINE
            .packagedConnector("outbox-polling.json")
            .with("database.sslmode", "require")
            .with("notify.enabled", "true")
            .with("poll.interval.ms", "60000"));
    try (TopicReader reader = PIPELINE.reader("Woken.events")) {
      assertTimeout(
          CdcPipeline.GENEROUS, // without a wake-up each would take a minute
          () -> {
            for (int i = 1; i <= 5; i++) {
              PIPELINE.write(List.of(OutboxEvent.of("Woken", "1", "Happened", "{}")));
              assertThat(reader.await(i)).hasSize(i);
            }
          });
    }
  }

  private static void install(ServerCertificate certificate) throws Exception {
    certificate.installInto(Path.of(PIPELINE.texts("SHOW data_directory").get(0)));
    PIPELINE.stack().postgres().set("ssl", "on");
  }

  private static int errors(ConnectorFile connector) {
    return PIPELINE.rest().validate(connector).path("error_count").asInt();
  }

  /** With the keys of security.md, and the certificate in place of its path. */
  private ConnectorFile trusting(ServerCertificate server) throws IOException {
    Path root = Files.createTempFile(folder, "root", ".pem");
    Files.writeString(root, server.certificate());
    List<MatchResult> rows =
        Pattern.compile("^\\| `(database[^`]+)` \\| `([^`]+)` \\|", Pattern.MULTILINE)
            .matcher(Manual.only("docs/guides/security.md", "tls-keys"))
            .results()
            .toList();
    assertThat(rows).hasSize(2);
    ConnectorFile connector = PIPELINE.packagedConnector();
    for (MatchResult row : rows) {
      String value = row.group(2).startsWith("/etc/outbox/") ? root.toString() : row.group(2);
      connector = connector.with(row.group(1), value);
    }
    return connector;
  }
}
