package org.outboxconnect.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.change.RunOffset;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.pending.Run;
import org.outboxconnect.connect.internal.cdc.slot.LiveStream;
import org.outboxconnect.connect.internal.cdc.slot.Round;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.connect.internal.cdc.store.PendingStore;
import org.outboxconnect.postgresql.internal.Positions;

/** Runs parts of the relay through schedules that the seeds reach too rarely. */
class RareSchedulesTest {
  private final Schedule schedule = new Schedule(1);
  private final MemoryServer server =
      new MemoryServer(schedule::micros, MemoryServer.Standby.NONE, Defect.NONE);
  private final CdcConfig config = CdcSimulation.config(true, true);

  private MemoryStore connect() {
    return new MemoryStore(server, schedule, new Ledger(server, true), new Wire(config), 10);
  }

  @Test
  void should_not_settle_a_row_whose_number_was_never_sent_after_a_restore() throws Exception {
    MemoryServer.Transaction writer = server.begin();
    writer.write(new Event(1, MemoryServer.FIRST, "order", "a", Event.Payload.VALID));
    writer.commit();
    MemoryStore store = connect();
    PendingStore.Page page =
        store
            .pendingRows()
            .page(
                MemoryServer.OUTBOXES.getFirst(),
                new Positions().scan(),
                PendingStore.Content.WAITING_EVENTS);
    Run run = new Run();
    sendHeartbeat(run, store);
    run.numberEach(List.of(page.rows().getFirst().event()), false, store.runs());
    MemoryServer.Copy backup = server.backUp();
    // The session fails before it has queued the event, and the next one sends something else.
    store.runs().resume(run.lastSent().orElseThrow());
    sendHeartbeat(run, store);

    server.restore(backup);

    boolean isKnown = connect().runs().resume(run.lastSent().orElseThrow());
    assertThat(server.tables().pending).hasSize(1);
    assertThat(isKnown).isFalse();
  }

  private void sendHeartbeat(Run run, MemoryStore store) throws SQLException {
    SourceRecord heartbeat = new ChangeEvents(config).heartbeat(new RunOffset());
    run.numberEach(List.of(heartbeat), false, store.runs());
    run.sent();
  }

  /** A reader that always has a page under way never polls the stream. */
  @Test
  void should_advance_the_slot_with_each_round_of_an_endless_backlog() throws Exception {
    MemoryStore store = connect();
    try (LiveStream stream = new LiveStream(store, config, Runnable::run, schedule)) {
      for (int round = 0; round < 3; round++) {
        server.writeHeartbeat();
        Moment start = store.slot().now();
        stream.rest();

        stream.delivered(
            new Round(start, schedule.nanos(), store.register()),
            Position.after(start.lsn(), start.micros(), config));

        assertThat(server.slot()).isEqualTo(start.lsn());
      }
    }
  }
}
