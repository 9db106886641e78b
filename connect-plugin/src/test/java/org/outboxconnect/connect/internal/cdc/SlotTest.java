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
import org.junit.jupiter.params.provider.ValueSource;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.slot.Slot;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;
import org.outboxconnect.connect.internal.cdc.store.SpillStore;

/** When a slot reports a gap or keeps its position, in the cases that the simulation lacks. */
class SlotTest {

  private static final long CONFIRMED = 0x200;
  private static final SpillStore.State SPILLED =
      new SpillStore.State("public", false, 0, Position.endOf(7, 1, 0x300));

  private final Store store = new Store();
  private final Slot slot = new Slot(store, DecodedOutbox.config(Map.of()), new Slot.SpillWait());

  @Test
  void should_report_a_gap_when_the_slot_is_beyond_an_offset_of_debezium() throws SQLException {
    slot.resume(Position.endOf(7, 1, CONFIRMED));
    assertThat(store.gaps).isEmpty();

    slot.resume(Position.endOf(7, 1, 0x100));

    assertThat(store.gaps)
        .containsExactly("slot \"outbox\" is at 0/200, beyond the stored offset 0/100");
  }

  @ParameterizedTest
  @ValueSource(strings = {"53400", "54000", "57014"})
  void should_not_pass_a_spill_when_its_proof_exceeds_a_limit(String state) throws Exception {
    store.peekFailure = new SQLException("over a limit", state);
    slot.passSpilled(SPILLED);
    assertThat(store.position).isEqualTo(CONFIRMED);

    store.peekFailure = null;
    slot.passSpilled(SPILLED);
    assertThat(store.position).isEqualTo(0x300);
  }

  @Test
  void should_fail_and_not_pass_a_spill_when_the_connection_breaks_during_its_proof() {
    store.peekFailure = new SQLException("broken", "08006");

    assertThatThrownBy(() -> slot.passSpilled(SPILLED)).isSameAs(store.peekFailure);
    assertThat(store.position).isEqualTo(CONFIRMED);
  }

  /** A slot without standbys that contains every transaction. */
  private static final class Store implements SlotStore {
    final List<String> gaps = new ArrayList<>();
    long position = CONFIRMED;
    SQLException peekFailure;

    @Override
    public long idlePosition() {
      return position;
    }

    @Override
    public boolean contains(Position wanted) throws SQLException {
      if (peekFailure != null) {
        throw peekFailure;
      }
      return true;
    }

    @Override
    public boolean precedesRetirement(Position stored) {
      return false;
    }

    @Override
    public void recordConfirmation(long lsn) {}

    @Override
    public void advanceTo(long lsn) {
      position = lsn;
    }

    @Override
    public void recordUndecodable() {}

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

    @Override
    public boolean awaitStandbys(String installation) {
      return true;
    }
  }
}
