package org.outboxconnect.operations.internal.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.Statement;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Installation;
import org.postgresql.PGConnection;

@Tag("extended")
class OldSnapshotIT {

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_name_the_transaction_that_makes_the_outbox_grow() throws Exception {
    shop.installSchema();
    try (Connection report = shop.dataSource().getConnection();
        Statement statement = report.createStatement()) {
      statement.execute("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1");
      shop.run(
          "SELECT count(outbox_write('o', 'a', 'E', '1')) FROM generate_series(1, 12000)",
          "SET outbox.marking = on", // as the relay does
          "DELETE FROM outbox",
          "VACUUM outbox");
      int process = report.unwrap(PGConnection.class).getBackendPID();

      assertThat(doctor())
          .contains(
              "public.outbox: The table grows", "pg_terminate_backend(%d)".formatted(process));

      statement.execute("COMMIT");
      assertThat(doctor()).doesNotContain("pg_terminate_backend");
    }
  }

  private String doctor() {
    return shop.ctl().withoutConnect().withoutKafka().run("doctor").text();
  }
}
