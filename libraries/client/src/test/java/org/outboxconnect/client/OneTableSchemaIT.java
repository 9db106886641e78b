package org.outboxconnect.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.outboxconnect.client.TestEvents.anEvent;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.contract.internal.Limits;

/** The privileges and constraints of the table that the one-table setup creates. */
@Tag("ci")
class OneTableSchemaIT {

  @RegisterExtension
  static final OneTableDatabase database = new OneTableDatabase("one_table_schema");

  private static final String ACCESS =
      """
      SELECT privilege FROM unnest('{SELECT, INSERT, UPDATE, DELETE, TRUNCATE, REFERENCES, TRIGGER}'::text[]) AS privilege
      WHERE has_table_privilege('%s', 'outbox', privilege)\
      """;

  @Test
  void should_give_no_role_access_through_default_privileges() throws Exception {
    database.execute(
        """
        DROP TABLE outbox; CREATE ROLE "Reporting team";
        ALTER DEFAULT PRIVILEGES IN SCHEMA public GRANT ALL ON TABLES TO PUBLIC, "Reporting team", %s\
        """
            .formatted(database.service()));

    database.execute(OneTableDatabase.script(database.service()));

    assertThat(database.query(ACCESS.formatted("Reporting team"))).isEmpty();
    assertThat(database.query(ACCESS.formatted(database.service())))
        .containsExactly("INSERT", "DELETE");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      quoteCharacter = '`',
      textBlock =
          """
          'order item'     ; 'o' ; 'E'   ; '{}'    ; '{}'                    ; aggregate_type
          ''               ; 'o' ; 'E'   ; '{}'    ; '{}'                    ; aggregate_type
          '..'             ; 'o' ; 'E'   ; '{}'    ; '{}'                    ; aggregate_type
          'büro'           ; 'o' ; 'E'   ; '{}'    ; '{}'                    ; aggregate_type
          E'order\\n'      ; 'o' ; 'E'   ; '{}'    ; '{}'                    ; aggregate_type
          repeat('a', 243) ; 'o' ; 'E'   ; '{}'    ; '{}'                    ; aggregate_type
          'order'          ; ' ' ; 'E'   ; '{}'    ; '{}'                    ; not_blank
          'order'          ; 'o' ; E'\\t'; '{}'    ; '{}'                    ; not_blank
          'order'          ; 'o' ; 'E'   ; '{}'    ; '[]'                    ; headers
          'order'          ; 'o' ; 'E'   ; '{}'    ; '[{}]'                  ; headers
          'order'          ; 'o' ; 'E'   ; '{}'    ; 'null'                  ; headers
          'order'          ; 'o' ; 'E'   ; '{}'    ; '{"eventId": "1"}'      ; headers
          'order'          ; 'o' ; 'E'   ; '{}'    ; '{"__debezium.a": "1"}' ; headers
          'order'          ; 'o' ; 'E'   ; '{}'    ; '{"__connect.outbox.payload": "json"}'      ; payload_format
          'order'          ; 'o' ; 'E'   ; '{}'    ; '{"__connect.outbox.payload": null}'        ; payload_format
          'order'          ; 'o' ; 'E'   ; '{}'    ; '{"__connect.outbox.payload": "tombstone"}' ; payload_format
          'order'          ; 'o' ; 'E'   ; '{}'    ; '{"__connect.outbox.payload": "bytes"}'     ; payload_format
          'order'          ; 'o' ; 'E'   ; '"A"'   ; '{"__connect.outbox.payload": "bytes"}'     ; payload_format
          'order'          ; 'o' ; 'E'   ; '"A-A="'; '{"__connect.outbox.payload": "bytes"}'     ; payload_format
          'order'          ; repeat('o', 65536) ; 'E' ; '{}' ; '{}'                              ; key_and_headers_size
          'order'          ; 'o' ; 'E'   ; to_jsonb(repeat('x', 899999)) ; '{}'                  ; payload_size
          """)
  void should_refuse_a_row_that_would_stop_the_connector(
      String type, String key, String eventType, String payload, String headers, String rule) {
    String insert =
        "INSERT INTO outbox VALUES (gen_random_uuid(), %s)"
            .formatted(String.join(", ", type, key, eventType, payload, headers));

    assertThatThrownBy(() -> database.execute(insert))
        .hasMessageMatching("(?s).*violates check constraint \"outbox_\\w*" + rule + ".*");
  }

  @Test
  void should_accept_the_events_at_the_writers_limits() throws SQLException {
    String largest = '"' + "x".repeat(Limits.PAYLOAD_BYTES - 2) + '"';
    List<OutboxEvent> events =
        List.of(
            OutboxEvent.of("a".repeat(Limits.AGGREGATE_TYPE_LENGTH), "\u00a0", "\u2003", largest),
            OutboxEvent.of("...", "k".repeat(Limits.KEY_AND_HEADERS_BYTES - 3), "E", "null"),
            anEvent().header("ID", "id").header("x__connect", "__connect").build(),
            anEvent().payloadBytes(new byte[Limits.PAYLOAD_BYTES], "application/avro").build(),
            anEvent().payloadBytes(new byte[] {-1}, "application/avro").build(),
            anEvent().payloadBytes(new byte[0], "application/avro").build(),
            anEvent().tombstone().build());

    try (Connection connection = database.begin()) {
      OutboxWriter.builder().oneTable().build().appendAll(connection, events);
      connection.commit();
    }

    assertThat(database.relayed()).hasSameSizeAs(events);
  }
}
