package org.outboxconnect.connect.internal.cdc.config;

import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.contract.internal.connector.ConnectorModel;

/**
 * Builds the advice in a connector's errors, which tells the operator what to do about one event.
 *
 * @param hasRows false for the one-table setup and for a second slot, which cannot park
 */
public record Remedies(ConnectorModel connector, boolean hasRows) {

  /** Returns the advice for an event that violates a rule, as an imperative clause. */
  public String afterViolation() {
    String name = connector.setting("name", "");
    if (connector.isOneTable()) {
      return "set %s=quarantine until the event has passed, but first raise payload.max.bytes for an event that exceeds it, or its payload is lost; updating the row does not change the WAL"
          .formatted(policyKey());
    }
    return "run `outboxctl install --set %s=%s%s`%s"
        .formatted(
            policyKey(),
            canPark() ? "park" : "quarantine",
            name.isEmpty() ? "" : " --connector " + TerminalText.shellWord(name),
            canPark() ? ", which parks it and lets all other aggregates continue" : "");
  }

  /**
   * Returns the advice that ends the error message about a record that Kafka has refused. The
   * advice assumes that the task has sent the refused record alone, which means that no later
   * record was in flight.
   */
  public String afterRefusal() {
    if (hasRows && connector.parks()) {
      return "The event is parked, and the connector restarts the task. [Hint: see outboxctl parked list; if this error stays, restart the task]";
    } else if (!hasRows) {
      return "No later event was sent. [Hint: change the topic's settings and restart the task; for a large event, raise max.message.bytes (above 1 MiB, also producer.override.max.request.size)]";
    }
    return "No later event was sent. [Hint: change the topic's settings and restart the task; for a large event, raise max.message.bytes (above 1 MiB, also producer.override.max.request.size). To get past this event, %s]"
        .formatted(
            canPark()
                ? afterViolation()
                : "use on.violation=park, which does not work yet because "
                    + connector.parkingObstacle().orElse("the chain has no OutboxGuard")
                    + "; or for a large event, set the guard's payload.max.bytes below that limit, with on.violation=quarantine");
  }

  public String rerouted(String event, String topic) {
    return "An SMT has sent %s to topic [%s], so the task cannot tell which events to hold. No event is lost. [Hint: remove that SMT, or set %s to fail or quarantine]"
        .formatted(event, topic, policyKey());
  }

  private boolean canPark() {
    return hasRows
        && connector.parkingObstacle().isEmpty()
        && connector.transform("OutboxGuard").isPresent();
  }

  private String policyKey() {
    return connector.ruleKey("on.violation");
  }
}
