package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;
import static org.outboxconnect.connect.internal.cdc.DecodedOutbox.OID;
import static org.outboxconnect.connect.internal.cdc.DecodedOutbox.ROW;
import static org.outboxconnect.connect.internal.cdc.DecodedOutbox.insert;
import static org.outboxconnect.connect.internal.cdc.DecodedOutbox.message;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.stream.Stream;
import org.apache.kafka.connect.errors.ConnectException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** The direct reader stops at a change that it cannot decode, because it could be an event. */
class UndecodableChangesTest {

  static Stream<Arguments> changes() {
    String undefined = "an insert that matches no definition of its table";
    return Stream.of(
        arguments("unknown table", insert(OID + 1, 't', ROW), undefined),
        arguments("missing column", insert(OID, 't', ROW.subList(0, 5)), undefined),
        arguments("binary value", insert(OID, 'b', ROW), "a value of kind 98"),
        arguments("streamed transaction", message('S'), "a message of kind 83"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("changes")
  void should_fail_instead_of_skipping_when_a_change_is_unexpected(
      String kind, ByteBuffer change, String problem) throws SQLException {
    DecodedOutbox outbox = new DecodedOutbox();

    assertThatThrownBy(() -> outbox.decode(change), kind)
        .isExactlyInstanceOf(ConnectException.class)
        .hasMessageContainingAll("cannot decode " + problem, "reader=debezium");
  }
}
