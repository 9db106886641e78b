package org.outboxconnect.sql.internal.admin;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.sql.internal.SqlDatabase;
import org.outboxconnect.storeadmin.internal.ParkedEvents;
import org.outboxconnect.storeadmin.internal.ParkedEvents.Content;

class SqlParkedEventsTest {

  @ParameterizedTest
  @ValueSource(strings = {"jdbc:sqlite:", "jdbc:h2:"})
  void should_correct_an_event_only_while_it_is_parked(String scheme, @TempDir Path folder)
      throws Exception {
    String id = UUID.randomUUID().toString();
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl(scheme + folder.resolve("test"));
      SqlMigrator.migrateOutbox(pool, "outbox");
      try (Connection connection = pool.getConnection();
          Statement statement = connection.createStatement()) {
        statement.execute(
            "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES ('%s', 'order', '1', 'A', '0')"
                .formatted(id));
        statement.execute(
            "INSERT INTO outbox_parked (event_id, reason, attempts, state) SELECT id, 'size', 1, 'parked' FROM outbox");
      }
      ParkedEvents parked =
          new SqlAdmin(new SqlDatabase(pool, Duration.ofMinutes(1))).outbox("outbox").parked();

      parked.correct(id, Map.of("payload", "1", "headers", "{}"));
      parked.release(List.of(id));
      parked.correct(id, Map.of("payload", "2"));

      assertThat(parked.content(id)).contains(new Content("{}", "1"));
    }
  }

  @Test
  void should_keep_an_event_parked_until_those_behind_it_are_repaired(@TempDir Path folder)
      throws Exception {
    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl("jdbc:h2:" + folder.resolve("test"));
      SqlMigrator.migrateOutbox(pool, "outbox");
      try (Connection connection = pool.getConnection();
          Statement statement = connection.createStatement()) {
        String insert =
            "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload) VALUES ('%s', 'order', '1', 'A', '0')";
        statement.execute(insert.formatted(UUID.randomUUID()));
        statement.execute(
            "INSERT INTO outbox_parked (event_id, reason, attempts, state) SELECT id, 'size', 1, 'parked' FROM outbox");
        statement.execute(insert.formatted(UUID.randomUUID()));
      }
      var outbox = new SqlAdmin(new SqlDatabase(pool, Duration.ofMinutes(1))).outbox("outbox");
      List<Boolean> wasParked = new ArrayList<>();

      long discarded =
          outbox
              .parked()
              .pending()
              .orElseThrow()
              .discard(false, event -> wasParked.add(event.isParked()));

      assertThat(discarded).isEqualTo(2);
      assertThat(wasParked).containsExactly(false, true);
    }
  }
}
