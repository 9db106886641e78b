package org.outboxconnect.rivals;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.stream.IntStream;
import javax.sql.DataSource;

/** Writes the same events as our side's: 500 bytes each, for a thousand aggregates. */
record Events(Library library, DataSource database) {

  private static final int PER_TRANSACTION = 100;

  /** Writes a backlog while the library is paused, and then lets it drain. */
  void drainBacklog(int from, int count) throws SQLException {
    library.pause();
    for (int done = 0; done < count; done += PER_TRANSACTION) {
      write(from + done, Math.min(PER_TRANSACTION, count - done));
    }
    // Without statistics, the libraries' queries would get plans for an empty table.
    try (Connection connection = database.getConnection();
        Statement statement = connection.createStatement()) {
      statement.execute("VACUUM ANALYZE");
    }
    library.drain();
  }

  /** Writes consecutive events in one transaction. */
  void write(int from, int count) {
    library.inTransaction(() ->
        IntStream.range(from, from + count)
            .forEach(n -> library.schedule("order-" + n % 1_000, payload(n))));
  }

  private static String payload(int sequence) {
    String start = "{\"n\": %d, \"status\": \"placed\", \"note\": \"".formatted(sequence);
    return start + "x".repeat(500 - start.length() - 2) + "\"}";
  }
}
