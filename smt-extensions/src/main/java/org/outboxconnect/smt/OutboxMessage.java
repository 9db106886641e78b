package org.outboxconnect.smt;

import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.components.Versioned;
import org.apache.kafka.connect.connector.ConnectRecord;
import org.apache.kafka.connect.transforms.Transformation;
import org.outboxconnect.smt.internal.plugin.PluginVersion;

/**
 * Passes every record unchanged. A connector configuration of release 0.8.0 can list this SMT, and
 * would not start without the class. Thread-safe.
 *
 * @param <R> the type of the records
 */
public final class OutboxMessage<R extends ConnectRecord<R>>
    implements Transformation<R>, Versioned {

  static final String OVERVIEW_DOC =
      """
      Passes every record unchanged. It exists so that a connector configuration of release 0.8.0 \
      still starts.

      Up to that release, it converted the logical decoding messages of `outbox_emit` \
      (mode `WAL_MESSAGE`). That function now inserts a row, as `outbox_write` does.
      """;

  /** Called by Connect. */
  public OutboxMessage() {}

  @Override
  public void configure(Map<String, ?> settings) {}

  @Override
  public R apply(R record) {
    return record;
  }

  @Override
  public ConfigDef config() {
    return new ConfigDef();
  }

  @Override
  public String version() {
    return PluginVersion.current();
  }

  @Override
  public void close() {}
}
