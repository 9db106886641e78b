package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.DisplayNameGeneration;
import org.junit.jupiter.api.DisplayNameGenerator.ReplaceUnderscores;
import org.junit.jupiter.api.Test;

/** Offsets of Debezium versions that do not number rows. ResumeIT covers the bundled version. */
@DisplayNameGeneration(ReplaceUnderscores.class)
class PositionTest {

  @Test
  void should_cover_exactly_the_changes_up_to_the_stored_one() {
    List<Position> stream = new ArrayList<>();
    Position previous = Position.NONE;
    for (Position change :
        List.of(
            change("INSERT", 100),
            change("MESSAGE", 200),
            change("INSERT", 200),
            change("INSERT", 200),
            change("INSERT", 200),
            change("INSERT", 300))) {
      previous = change.numberedAfter(previous);
      stream.add(previous);
    }

    for (int delivered = 1; delivered <= stream.size(); delivered++) {
      Position stored = stream.get(delivered - 1).stamped("slot/publication", "session", 0);
      assertThat(stream)
          .filteredOn(change -> change.isCoveredBy(stored))
          .isEqualTo(stream.subList(0, delivered));
    }
  }

  @Test
  void should_resend_the_row_when_the_stored_offset_has_another_numbering() {
    Position own = change("INSERT", 100).numberedAfter(Position.NONE);
    Map<String, Object> offset = new HashMap<>(change("INSERT", 100).offset());
    offset.put("lsn_events_processed", 1L);
    Position debeziums = new Position(offset).numberedAfter(Position.NONE);

    assertThat(own.isCoveredBy(debeziums)).isFalse();
    assertThat(debeziums.isCoveredBy(own)).isFalse();
  }

  private static Position change(String type, long lsn) {
    return new Position(Map.of("messageType", type, "lsn", lsn, "txId", 7L, "ts_usec", 1L));
  }
}
