package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.InboxOutcome;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxMode;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.schema.SchemaScripts;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/** The pipeline on a database and a schema with odd names. */
@Tag("extended")
class OddNamesPathIT {

  private static final String DATABASE = "Sales-1 a.b \"x\" it's $d ${e} \\f &g=h #i @j:k;l ä€";
  private static final String SCHEMA = "My.Schema \"x\" $1?";
  private static final String OUTBOX = quoted(SCHEMA) + ".outbox";

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @BeforeEach
  void freeTheSlot() throws SQLException {
    PIPELINE.removeRelay();
  }

  @Test
  void should_relay_consume_and_clean_up_when_names_are_odd() throws Exception {
    install(DATABASE);
    PIPELINE.create(on(DATABASE));
    List<OutboxMode> modes = List.of(OutboxMode.values());

    for (OutboxMode mode : modes) {
      write(mode);
    }

    try (TopicReader reader = PIPELINE.reader("Odd.events");
        Connection consumer = connect(DATABASE)) {
      List<ConsumerRecord<byte[], byte[]>> records = reader.await(modes.size());
      assertThat(records)
          .extracting(TopicReader::value)
          .containsExactlyElementsOf(modes.stream().map("\"%s\""::formatted).toList());
      consumer.setSchema(SCHEMA);
      UUID id = UUID.fromString(TopicReader.header(records.get(0), "id"));
      consumer.setAutoCommit(false);
      assertThat(Inbox.forConsumer("odd").record(consumer, id)).isEqualTo(InboxOutcome.FIRST_TIME);
      consumer.commit();
      assertThat(Inbox.forConsumer("odd").record(consumer, id)).isEqualTo(InboxOutcome.DUPLICATE);
      consumer.rollback();
    }
    Wait.require(
        "the rows to be settled",
        GENEROUS,
        () -> texts("SELECT id FROM %s WHERE published_at IS NULL".formatted(OUTBOX)).isEmpty());
    assertThat(texts("SELECT event_type FROM " + OUTBOX)).containsExactly("RETAINED");
    assertThat(
            texts(
                "UPDATE %s SET published_at = now() - interval '1 day' RETURNING id"
                    .formatted(OUTBOX)))
        .hasSize(1);
    assertThat(texts("SELECT %s.outbox_cleanup('1 hour')".formatted(quoted(SCHEMA))))
        .containsExactly("1");
  }

  private static void write(OutboxMode mode) throws SQLException {
    try (Connection service =
        DriverManager.getConnection(
            PIPELINE.stack().postgres().jdbcUrl(DATABASE),
            CdcPipeline.SERVICE,
            CdcPipeline.PASSWORD)) {
      service.setAutoCommit(false);
      OutboxWriter.builder()
          .table(OUTBOX)
          .mode(mode)
          .build()
          .append(service, OutboxEvent.of("Odd", "1", mode.name(), "\"%s\"".formatted(mode)));
      service.commit();
    }
  }

  private static ConnectorFile on(String database) {
    return PIPELINE.packagedConnector().with("database.dbname", database);
  }

  private static void install(String database) throws SQLException {
    PIPELINE.stack().postgres().createDatabase(database);
    try (Connection superuser = connect(database);
        Statement statement = superuser.createStatement()) {
      statement.execute("CREATE SCHEMA " + quoted(SCHEMA));
      statement.execute("SET search_path = " + quoted(SCHEMA));
      SchemaScripts.OUTBOX.apply(superuser);
      SchemaScripts.INBOX.apply(superuser);
      SchemaScripts.ADMIN.apply(superuser);
    }
  }

  private static Connection connect(String database) throws SQLException {
    return PIPELINE.stack().postgres().dataSource(database).getConnection();
  }

  private static List<String> texts(String query) throws SQLException {
    List<String> texts = new ArrayList<>();
    try (Connection superuser = connect(DATABASE);
        Statement statement = superuser.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      while (rows.next()) {
        texts.add(rows.getString(1));
      }
    }
    return texts;
  }

  private static String quoted(String name) {
    return "\"" + name.replace("\"", "\"\"") + "\"";
  }
}
