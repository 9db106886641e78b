package org.outboxconnect.operations.internal.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.internal.url.DatabaseUrl;
import org.outboxconnect.operations.internal.Installation;

@Tag("ci")
class SessionSettingsIT {

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_ignore_the_databases_timeouts_and_keep_those_of_the_url() throws Exception {
    shop.run("ALTER DATABASE %s SET transaction_timeout = '1min'".formatted(shop.name()));
    DatabaseUrl url =
        new DatabaseUrl(
            shop.postgres().jdbcUrl(shop.name()) + "?options=-c%20statement_timeout=2min",
            shop.postgres().user(),
            Map.of("PGPASSWORD", shop.postgres().password()));

    try (PostgresDatabase database = new PostgresDatabase(url, null)) {
      assertThat(database.text("SHOW transaction_timeout")).isEqualTo("0");
      assertThat(database.text("SHOW statement_timeout")).isEqualTo("2min");
    }
  }
}
