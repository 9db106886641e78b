package org.outboxconnect.spring.it.connection;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Base64;
import java.util.HashMap;
import java.util.Map;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.kafka.ScramLogin;
import org.outboxconnect.stack.process.FreePorts;
import org.outboxconnect.stack.process.WorkFolder;

/** A broker with a second listener, which demands TLS and SCRAM. */
record SecuredBroker(KafkaBroker plain, String address, Path trustStore) {
  static final String PASSWORD = "changeit";

  static SecuredBroker start(WorkFolder folder) throws Exception {
    Path file = folder.path().resolve("broker.p12");
    String command =
        "-genkeypair -alias broker -keyalg EC -dname CN=broker -ext san=ip:127.0.0.1 -storepass %s -keystore broker.p12"
            .formatted(PASSWORD);
    ProcessBuilder keytool = new ProcessBuilder(command.split(" "));
    keytool.command().add(0, Path.of(System.getProperty("java.home"), "bin", "keytool").toString());
    assertThat(keytool.directory(folder.path().toFile()).start().waitFor()).isZero();
    KeyStore store = KeyStore.getInstance(file.toFile(), PASSWORD.toCharArray());
    String certificate = pem("CERTIFICATE", store.getCertificate("broker").getEncoded());
    String key = pem("PRIVATE KEY", store.getKey("broker", PASSWORD.toCharArray()).getEncoded());
    Path both = Files.writeString(folder.path().resolve("broker.pem"), key + certificate);
    int port = FreePorts.next();
    String address = "127.0.0.1:" + port;
    return new SecuredBroker(
        KafkaBroker.builder()
            .setting("cluster.id", "c2VjdXJlZC1icm9rZXItMQ")
            .detour(port, address, new ScramLogin(both, "shop", PASSWORD))
            .start(folder),
        address,
        Files.writeString(folder.path().resolve("trusted.pem"), certificate));
  }

  private static String pem(String type, byte[] content) {
    return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
        .formatted(type, Base64.getMimeEncoder().encodeToString(content));
  }

  Map<String, Object> login(String password) {
    return new HashMap<>(
        Map.of(
            "security.protocol", "SASL_SSL",
            "ssl.truststore.type", "PEM",
            "ssl.truststore.location", trustStore.toString(),
            "sasl.mechanism", "SCRAM-SHA-512",
            "sasl.jaas.config",
                "org.apache.kafka.common.security.scram.ScramLoginModule required username=\"shop\" password=\"%s\";"
                    .formatted(password)));
  }
}
