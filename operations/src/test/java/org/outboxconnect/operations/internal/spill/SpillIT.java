package org.outboxconnect.operations.internal.spill;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.stack.process.Wait;

/** {@code spill} beside a real connector. */
class SpillIT {

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_drop_the_slot_of_a_stalled_connector_which_then_recreates_it() throws Exception {
    shop.installSchema();
    shop.start(shop.connector("outbox-cdc.json"));
    shop.write(1, 2);
    shop.delivered(2);
    shop.rest().pause(shop.name());
    Wait.require(
        "the pause",
        Installation.DEADLINE,
        () -> shop.rest().status(shop.name()).state().equals("PAUSED"));
    shop.write(3, 10);
    shop.await("SELECT active FROM pg_replication_slots WHERE slot_name = 'outbox'");
    Ctl relay =
        Ctl.PLAIN.with("OUTBOXCTL_URL", shop.url(Installation.RELAY_USER, Installation.PASSWORD));

    // The first runs can still see the connector confirm the earlier events.
    Wait.require(
        "the drop",
        Installation.DEADLINE,
        () -> relay.run("spill", "--yes", "--wait=2s").exits(0).out().contains("Dropped slot"));
    assertThat(shop.texts("SELECT problem_code FROM outbox_status"))
        .containsExactly("slot_missing");
    shop.write(11, 20);
    shop.rest().resume(shop.name());
    shop.await("SELECT problem IS NULL FROM outbox_status");
    shop.write(21, 30);

    assertThat(shop.delivered(30))
        .isEqualTo(IntStream.rangeClosed(1, 30).mapToObj(String::valueOf).toList());
    shop.await("SELECT pending_rows = 0 AND possible_gap IS NULL FROM outbox_status");
  }
}
