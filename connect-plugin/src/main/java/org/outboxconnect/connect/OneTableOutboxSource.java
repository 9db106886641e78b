package org.outboxconnect.connect;

import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.outboxconnect.connect.internal.cdc.SlotConnector;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;

/**
 * Relays the outbox of the one-table setup, by running Debezium's PostgreSQL task. It needs only a
 * publication and a slot. Unlike Debezium's own connector, it always starts at the slot, so no
 * stored offset can make it skip an event.
 */
public final class OneTableOutboxSource extends SlotConnector {

  /** Called by Connect. */
  public OneTableOutboxSource() {}

  /** Refuses exactly-once delivery, because a task sends again what the slot has not confirmed. */
  @Override
  public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> settings) {
    return ExactlyOnceSupport.UNSUPPORTED;
  }

  @Override
  public ConfigDef config() {
    return CdcConfig.oneTableDefinition();
  }
}
