package org.outboxconnect.it.comparison;

import java.time.Duration;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The part of the {@link Comparison} in which a slot or a publication no longer has the events. */
@Tag("extended")
@Timeout(400)
@TestMethodOrder(OrderAnnotation.class)
class DebeziumComparisonSlotsIT {

  @RegisterExtension
  static final Comparison COMPARISON = new Comparison(Brokers::withAcls, Duration.ofSeconds(30));

  @Test
  @Order(1)
  void should_lose_nothing_when_the_slot_is_lost() throws Exception {
    COMPARISON.run(new SlotFaults.LostSlot());
  }

  @Test
  @Order(2)
  void should_lose_nothing_when_the_publication_is_changed() throws Exception {
    COMPARISON.run(new SlotFaults.ChangedPublication());
  }

  @Test
  @Order(3)
  void should_lose_nothing_when_a_standby_without_the_slot_is_promoted() throws Exception {
    COMPARISON.run(new SlotFaults.Failover());
  }

  @Test
  @Order(4)
  void should_lose_nothing_when_a_backup_is_restored() throws Exception {
    COMPARISON.run(new SlotFaults.Restore());
  }
}
