package org.outboxconnect.connect.internal.cdc.change;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Changes that share an LSN. ResumeIT covers the offsets of the bundled Debezium. */
class PositionTest {

  @Test
  void should_cover_exactly_the_delivered_changes() {
    List<Position> stream = new ArrayList<>();
    Position previous = Position.NONE;
    for (long lsn : List.of(100L, 200L, 200L, 200L, 300L)) {
      previous = next(previous, lsn);
      stream.add(previous);
    }

    for (int delivered = 1; delivered <= stream.size(); delivered++) {
      Position stored = Position.of(new HashMap<>(stream.get(delivered - 1)));
      assertThat(stream)
          .filteredOn(change -> change.isCoveredBy(stored))
          .isEqualTo(stream.subList(0, delivered));
    }
  }

  @Test
  void should_resend_all_but_the_first_row_when_the_stored_offset_has_no_numbering() {
    Position first = next(Position.NONE, 200);

    assertThat(first.isCoveredBy(row("other"))).isTrue();
    assertThat(next(first, 200).isCoveredBy(row("other"))).isFalse();
  }

  private static Position row(String numbering) {
    return Position.of(
        Map.of("messageType", "INSERT", "lsn", 200L, "txId", 7L, "ts_usec", 1L, numbering, 1L));
  }

  private static Position next(Position previous, long lsn) {
    return previous.next(
        Map.of("messageType", "INSERT", "lsn", lsn, "txId", 7L, "ts_usec", 1L),
        new Position.Origin("slot/publication", "id", 0));
  }
}
