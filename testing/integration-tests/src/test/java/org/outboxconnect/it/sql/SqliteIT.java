package org.outboxconnect.it.sql;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.sql.SqlProduct;

@Tag("extended")
class SqliteIT extends AnySqlDatabaseIT {
  /** It takes a few milliseconds, in which the relay may want to mark an event. */
  private static final String SLOW_READ =
      "WITH RECURSIVE n (i) AS (SELECT count(*) FROM effect UNION ALL SELECT i + 1 FROM n WHERE i < 30000) SELECT count(*) FROM n";

  SqliteIT() {
    super(SqlProduct.SQLITE);
  }

  @Test
  @SuppressWarnings({"try", "UnusedVariable"})
  void should_commit_transactions_that_read_first_beside_a_relay() throws Exception {
    try (OutboxRelay relay = database.relay().start()) {
      for (int number = 0; number < 200; number++) {
        try (Connection connection = database.begin("&transaction_mode=IMMEDIATE")) {
          TestDatabase.run(connection, SLOW_READ);
          writer.append(connection, event("a", "" + number));
          connection.commit();
        }
      }
      try (TopicReader reader = reader()) {
        assertThat(reader.await(200)).hasSize(200);
      }
    }
  }
}
