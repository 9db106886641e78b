package org.outboxconnect.it.sql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.it.cdc.TopicReader;
import org.outboxconnect.it.polling.Tools;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.sql.SqlMigrator;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlProduct;

/** By default, H2 writes a commit to its file up to half a second after it has confirmed it. */
@Tag("extended")
@Timeout(180)
@SuppressWarnings({"try", "UnusedVariable"}) // relays work in the background
class H2WriteDelayIT {

  private static final String[] REFUSAL = {"WRITE_DELAY is 500", ";WRITE_DELAY=0"};

  @AutoClose private final WorkFolder folder = WorkFolder.create();
  private final String type = "t" + UUID.randomUUID();
  private final String file = "jdbc:h2:" + folder.path().resolve("shop");
  private final String brokers = TestDatabase.broker().bootstrapServers();

  @Test
  void should_refuse_to_relay_a_file_until_the_url_turns_the_delay_off() throws Exception {
    installAndWrite(file);

    assertThatThrownBy(() -> startRelay(file).close())
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll(REFUSAL);
    assertThat(outboxctl("relay --bootstrap-server " + brokers)).contains(REFUSAL);
    assertThat(outboxctl("doctor")).containsPattern("(?i)error.*commits-not-durable");

    assertDelivers(file + ";WRITE_DELAY=0");
  }

  /** From version 2.6, H2 applies the delay that the file has stored. */
  @Test
  void should_relay_a_file_that_is_reopened_without_the_setting() throws Exception {
    installAndWrite(file + ";WRITE_DELAY=0");

    assertDelivers(file);
  }

  @Test
  void should_relay_a_database_in_memory() throws Exception {
    String memory = "jdbc:h2:mem:" + type;
    try (Connection keepsItOpen = source(memory).getConnection()) {
      installAndWrite(memory);

      assertDelivers(memory);
    }
  }

  private void installAndWrite(String url) throws SQLException {
    SqlMigrator.migrateOutbox(source(url), "outbox");
    try (Connection connection = source(url).getConnection()) {
      connection.setAutoCommit(false);
      OutboxWriter.builder().build().append(connection, OutboxEvent.of(type, "a", "Placed", "1"));
      connection.commit();
    }
  }

  private void assertDelivers(String url) throws SQLException {
    try (Connection keepsItOpen = source(url).getConnection();
        OutboxRelay relay = startRelay(url);
        TopicReader reader = new TopicReader(brokers, type + ".events")) {
      assertThat(reader.awaitKey("a")).hasSize(1);
    }
  }

  private OutboxRelay startRelay(String url) {
    return OutboxRelay.builder()
        .dataSource(source(url))
        .kafka(Map.of("bootstrap.servers", brokers))
        .start();
  }

  private String outboxctl(String arguments) throws Exception {
    return Tools.run(1, Tools.OUTBOXCTL, arguments + " --url " + file, SqlProduct.H2);
  }

  private static JdbcDataSource source(String url) {
    JdbcDataSource source = new JdbcDataSource();
    source.setURL(url);
    return source;
  }
}
