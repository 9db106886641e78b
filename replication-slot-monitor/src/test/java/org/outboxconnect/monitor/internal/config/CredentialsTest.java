package org.outboxconnect.monitor.internal.config;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;

class CredentialsTest {

  @Test
  void should_keep_the_generated_credentials_of_a_managed_service(@TempDir Path folder)
      throws Exception {
    String odd = " a'b\"c&d=%20+\\n ä€ ";
    String file = Files.writeString(folder.resolve("password"), odd + "\n").toString();

    assertThat(loginOf(" odd & role ", "PASSWORD", odd)).containsExactly(" odd & role ", odd);
    assertThat(loginOf("plain", "PASSWORD_FILE", file)).containsExactly("plain", odd);
  }

  private static List<String> loginOf(String user, String passwordKey, String value) {
    String prefix = "OUTBOX_MONITOR_SERVERS_0_";
    Map<String, String> environment =
        Map.of(
            prefix + "NAME",
            "shop",
            prefix + "URL",
            "jdbc:postgresql://127.0.0.1/shop",
            prefix + "USER",
            user,
            prefix + passwordKey,
            value);
    ServerAccess access = ConfigLoader.load(null, environment).servers().get(0).access();
    return List.of(access.user(), access.password().get());
  }
}
