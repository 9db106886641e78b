package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.slot.Slot;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;

/** When a slot reports a gap or distrusts an offset, in the cases that the simulation lacks. */
class SlotTest {

  private static final long CONFIRMED = 0x200;

  private final Store store = new Store();
  private final Slot slot = new Slot(store, SampleOutbox.config(Map.of()));

  @Test
  void should_report_a_gap_when_the_slot_is_beyond_an_offset_of_debezium() throws SQLException {
    slot.verify(offset(CONFIRMED));
    assertThat(store.gaps).isEmpty();

    slot.verify(offset(0x100));

    assertThat(store.gaps)
        .containsExactly("slot \"outbox\" is at 0/200, beyond the stored offset 0/100");
  }

  @Test
  void should_report_no_gap_when_the_offset_precedes_a_drop_of_the_slot() throws SQLException {
    store.wasDropped = true;
    store.wasRestored = true;

    slot.verify(offset(0x100));

    assertThat(store.gaps).isEmpty();
  }

  @Test
  void should_report_a_restore_although_a_new_slot_starts_beyond_the_offset() throws SQLException {
    Position stored =
        Position.of(Map.of("lsn_commit", 0x100, "ts_usec", 1, "outbox_source", "outbox/outbox"));
    slot.verify(stored);
    assertThat(store.gaps).isEmpty();

    store.wasRestored = true;
    slot.verify(stored);

    assertThat(store.gaps).singleElement().asString().contains("has undone commits");
  }

  @ParameterizedTest
  @CsvSource({"INSERT, true", "MESSAGE, false"})
  void should_skip_earlier_transactions_only_up_to_a_change_that_the_stream_shows(
      String type, boolean isVerified) throws SQLException {
    Position stored =
        Position.of(
            Map.of("lsn_commit", 0x300, "messageType", type, "outbox_source", "outbox/outbox"));

    assertThat(slot.verify(stored).isVerified()).isEqualTo(isVerified);
  }

  @Test
  void should_look_for_no_transaction_of_an_idle_one_table_offset() throws SQLException {
    store.peekFailure = new SQLException("not expected");
    Position idle =
        Position.idle(new Position.Origin("outbox/outbox", "", 0x300), 1, Position.NONE);

    assertThat(slot.verify(Position.of(Map.copyOf(idle))).isVerified()).isFalse();
    assertThat(store.gaps).isEmpty();
  }

  @Test
  void should_fail_when_the_connection_breaks_while_it_verifies_an_offset() {
    store.peekFailure = new SQLException("broken", "08006");

    assertThatThrownBy(() -> slot.verify(offset(0x300))).isSameAs(store.peekFailure);
  }

  private static Position offset(long commitLsn) {
    return Position.of(Map.of("txId", 7, "ts_usec", 1, "lsn_commit", commitLsn));
  }

  /** A slot without standbys that contains every transaction. */
  private static final class Store implements SlotStore {
    final List<String> gaps = new ArrayList<>();
    boolean wasDropped;
    boolean wasRestored;
    SQLException peekFailure;

    @Override
    public Moment observe() {
      return Moment.NEVER;
    }

    @Override
    public long currentMicros() {
      return 1;
    }

    @Override
    public long idlePosition() {
      return CONFIRMED;
    }

    @Override
    public boolean contains(Position wanted) throws SQLException {
      if (peekFailure != null) {
        throw peekFailure;
      }
      return true;
    }

    @Override
    public boolean precedesDrop(Position stored) {
      return wasDropped;
    }

    @Override
    public boolean hasUndone(Position stored) {
      return wasRestored;
    }

    @Override
    public void recordConfirmation(long lsn) {}

    @Override
    public void recordUndecodable() {}

    @Override
    public void reportObstacle(String reason) {}

    @Override
    public boolean isInUse() {
      return false;
    }

    @Override
    public void advance(long lsn) {}

    @Override
    public void reportGap(String reason) {
      gaps.add(reason);
    }

    @Override
    public long endOfWal() {
      return 0x400;
    }

    @Override
    public long flushedLsn() {
      return endOfWal();
    }

    @Override
    public Optional<String> standbyBehind(String installation, long lsn) {
      return Optional.empty();
    }
  }
}
