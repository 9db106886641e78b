package org.outboxconnect.sql.internal;

import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SqliteDialectTest {

  @TempDir private Path folder;

  @ParameterizedTest
  @CsvSource({"IMMEDIATE, 0", "DEFERRED, 1"})
  void should_warn_of_transactions_that_begin_without_the_write_lock(String mode, int warnings)
      throws Exception {

    try (HikariDataSource pool = new HikariDataSource()) {
      pool.setJdbcUrl("jdbc:sqlite:" + folder.resolve("test.db"));
      pool.addDataSourceProperty("transaction_mode", mode);
      pool.setMaximumPoolSize(1);
      try (Connection connection = pool.getConnection()) {
        connection.setAutoCommit(false);

        assertThat(Sql.of(connection).orElseThrow().dialect().check(connection, List.of()))
            .hasSize(warnings);
      }
    }
  }
}
