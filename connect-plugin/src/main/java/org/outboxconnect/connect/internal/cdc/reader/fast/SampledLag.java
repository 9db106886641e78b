package org.outboxconnect.connect.internal.cdc.reader.fast;

import io.debezium.config.CommonConnectorConfig;
import io.debezium.connector.postgresql.PostgresSourceInfoStructMaker;
import io.debezium.connector.postgresql.SourceInfo;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.data.SchemaBuilder;
import org.apache.kafka.connect.data.Struct;

/**
 * Makes Debezium update its lag metric only for a sample of the events. To update that metric,
 * Debezium wakes a metrics thread for every event that has a timestamp. If an event's schema has
 * the field {@code source.ts_usec}, Debezium takes the timestamp from that field. This class adds
 * the field to the schema, but fills it in for only one event per 100 ms. For all other events the
 * field is null, so the metrics thread is not woken.
 */
public final class SampledLag extends PostgresSourceInfoStructMaker {

  private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  /**
   * Caches the Connect schemas of the struct {@code source}, so that all instances of this class
   * use the same schema object. Debezium creates several instances. If each instance had its own
   * schema object, Connect would have to compare those schemas field by field.
   */
  private static final Map<Schema, Schema> SCHEMAS = new ConcurrentHashMap<>();

  private final SourceCopies copies = new SourceCopies(super::struct);
  private Schema schema = SchemaBuilder.struct().build();
  private long nextSample = System.nanoTime();

  /** Called by Debezium. */
  public SampledLag() {}

  @Override
  public void init(String connector, String version, CommonConnectorConfig config) {
    super.init(connector, version, config);
    schema = SCHEMAS.computeIfAbsent(super.schema(), SampledLag::withTime);
  }

  private static Schema withTime(Schema plain) {
    SchemaBuilder builder = SchemaBuilder.struct().name(plain.name()).version(plain.version());
    plain.fields().forEach(field -> builder.field(field.name(), field.schema()));
    return builder.field(SourceInfo.TIMESTAMP_USEC_KEY, Schema.OPTIONAL_INT64_SCHEMA).build();
  }

  @Override
  public Schema schema() {
    return schema;
  }

  @Override
  public Struct struct(SourceInfo position) {
    Struct source = copies.of(position, schema);
    long now = System.nanoTime();
    if (now - nextSample >= 0) {
      nextSample = now + INTERVAL_NANOS;
      source.put(SourceInfo.TIMESTAMP_USEC_KEY, source.get(SourceInfo.TIMESTAMP_US_KEY));
    }
    return source;
  }
}
