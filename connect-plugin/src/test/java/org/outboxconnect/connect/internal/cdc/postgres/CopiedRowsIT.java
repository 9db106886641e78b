package org.outboxconnect.connect.internal.cdc.postgres;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.CdcDatabase;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;

@Tag("extended")
class CopiedRowsIT {

  /** The first rows fill the server's buffer, so that the client has begun to read the copy. */
  private static final String STALLING_COPY =
      "COPY (SELECT n::int8, repeat('x', 9000), pg_sleep(CASE n WHEN 5 THEN 4 ELSE 0 END)::text FROM generate_series(1, 5) AS n) TO STDOUT (FORMAT binary)";

  @Test
  void should_send_no_commit_after_the_server_has_fallen_silent_during_a_copy() throws Exception {
    try (CdcDatabase database = new CdcDatabase();
        CdcConnection connection = CdcConnection.open(new CdcConfig(database.settings()))) {
      connection.jdbc().setNetworkTimeout(Runnable::run, 1000);

      assertThatThrownBy(
              () -> connection.inTransaction(() -> CopiedRows.read(connection, STALLING_COPY, 1)))
          .as("the failure of the copy, and not that of a commit")
          .isInstanceOf(SQLException.class)
          .hasMessageContaining("copy");
      assertThat(connection.jdbc().isClosed()).isTrue();
    }
  }
}
