package org.outboxconnect.it.comparison;

import java.time.Duration;
import org.junit.jupiter.api.MethodOrderer.OrderAnnotation;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * The part of the {@link Comparison} in which a lock, a failed start or a silent failure could stop
 * a task that has to resume by itself.
 */
@Tag("extended")
@Timeout(400)
@TestMethodOrder(OrderAnnotation.class)
class DebeziumComparisonResumingIT {

  private static final Duration FURTHER_DELAY = Duration.ofSeconds(15);

  @RegisterExtension
  static final Comparison COMPARISON = new Comparison(Brokers::withAcls, FURTHER_DELAY);

  @Test
  @Order(1)
  void should_continue_when_the_heartbeat_table_is_locked() throws Exception {
    COMPARISON.run(new DatabaseFaults.LockedTable());
  }

  @Test
  @Order(2)
  void should_resume_by_itself_when_an_smt_could_not_log_in() throws Exception {
    COMPARISON.run(new SmtFaults.FailedLogin());
  }

  @Test
  @Order(3)
  void should_resume_by_itself_when_no_connector_heard_its_restart_request() throws Exception {
    COMPARISON.run(new WorkerFaults.KilledConnectorWorker());
  }

  @Test
  @Order(4)
  void should_resume_by_itself_when_a_gateway_drops_its_connections() throws Exception {
    COMPARISON.run(new DatabaseFaults.SilentGateway());
  }
}
