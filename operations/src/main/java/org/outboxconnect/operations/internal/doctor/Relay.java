package org.outboxconnect.operations.internal.doctor;

import java.util.List;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.server.Outbox;

/**
 * A connector that relays outboxes.
 *
 * @param outboxes the outboxes that the connector reads; empty if {@code outboxctl doctor} has not
 *     read the database, for example because no {@code --url} was given
 */
record Relay(Connector connector, List<Outbox> outboxes) {

  static String subject(Connector connector) {
    return "connector " + connector.name();
  }

  long number(String key, long fallback) {
    String value = connector.model().setting(key, "");
    return value.matches("\\d{1,18}") ? Long.parseLong(value) : fallback;
  }
}
