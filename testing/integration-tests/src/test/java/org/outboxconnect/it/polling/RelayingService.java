package org.outboxconnect.it.polling;

import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.outboxconnect.contract.internal.Queries;
import org.outboxconnect.relay.OutboxRelay;

/**
 * An application that counts up shared accounts, writes an event for each change, and relays. It
 * takes a name, the JDBC URL, user and password, and the brokers.
 */
final class RelayingService {

  /** One statement, so that a frozen instance holds no row lock. */
  private static final String COUNT =
      """
      WITH counted AS (UPDATE accounts SET n = n + 1 WHERE id = ? AND NOT EXISTS (SELECT FROM closed) RETURNING *)
      SELECT outbox_write('account', id::text, 'Counted', to_jsonb(n)) FROM counted
      """;

  static final int ACCOUNTS = 100;

  private RelayingService() {}

  public static void main(String[] arguments) throws InterruptedException {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(arguments[1]);
    pool.setUsername(arguments[2]);
    pool.setPassword(arguments[3]);
    pool.setMaximumPoolSize(1);
    OutboxRelay relay =
        OutboxRelay.builder()
            .dataSource(pool)
            .kafka(Map.of("bootstrap.servers", arguments[4]))
            .instanceName(arguments[0])
            .start();
    Random random = new Random(arguments[0].hashCode());
    while (!new CountDownLatch(1).await(50, TimeUnit.MILLISECONDS)) {
      try (Connection connection = pool.getConnection()) {
        Queries.run(connection, COUNT, random.nextInt(ACCOUNTS));
        relay.wakeUp();
      } catch (SQLException e) {
        System.out.println("Write failed: " + e.getSQLState());
      }
    }
  }
}
