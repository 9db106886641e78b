package org.outboxconnect.connect.internal.cdc.change;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Changes that share an LSN. ResumeIT covers the offsets of the bundled Debezium. */
class PositionTest {

  @ParameterizedTest
  @CsvSource({"0, 0", "1, 1", "3, 3", "0, 3", "3, 0"})
  void should_cover_exactly_the_delivered_changes_wherever_the_message_is_decoded(
      int firstPlace, int secondPlace) {
    Map<String, Position> first = stream(firstPlace);
    Map<String, Position> second = stream(secondPlace);

    List<String> delivered = new ArrayList<>();
    first.forEach(
        (name, position) -> {
          delivered.add(name);
          Position stored = Position.of(new HashMap<>(position));
          assertThat(second.keySet())
              .filteredOn(change -> second.get(change).isCoveredBy(stored))
              .containsExactlyInAnyOrderElementsOf(delivered);
        });
  }

  @Test
  void should_resend_the_message_when_a_released_offset_names_a_row_with_its_lsn() {
    Position message = next(Position.NONE, "MESSAGE", 200);

    assertThat(message.isCoveredBy(row("lsn_events_processed"))).isFalse();
    assertThat(message.isCoveredBy(row("outbox_row"))).isFalse();
  }

  @Test
  void should_resend_all_but_the_first_row_when_the_stored_offset_has_no_numbering() {
    Position first = next(Position.NONE, "INSERT", 200);

    assertThat(first.isCoveredBy(row("other"))).isTrue();
    assertThat(next(first, "INSERT", 200).isCoveredBy(row("other"))).isFalse();
  }

  /** A transaction in which three rows and a message have one LSN. */
  private static Map<String, Position> stream(int placeOfMessage) {
    List<String> names = new ArrayList<>(List.of("before", "row 1", "row 2", "row 3", "after"));
    names.add(1 + placeOfMessage, "message");
    Map<String, Position> stream = new LinkedHashMap<>();
    Position previous = Position.NONE;
    for (String name : names) {
      long lsn = name.equals("before") ? 100 : name.equals("after") ? 300 : 200;
      previous = next(previous, name.equals("message") ? "MESSAGE" : "INSERT", lsn);
      stream.put(name, previous);
    }
    return stream;
  }

  private static Position row(String numbering) {
    return Position.of(
        Map.of("messageType", "INSERT", "lsn", 200L, "txId", 7L, "ts_usec", 1L, numbering, 1L));
  }

  private static Position next(Position previous, String type, long lsn) {
    return previous.next(
        new Position.Transaction(7, 1, 0),
        lsn,
        type,
        new Position.Origin("slot/publication", "id", 0));
  }
}
