package org.outboxconnect.connect.internal.cdc.reader.fast;

import io.debezium.pipeline.ChangeEventSourceCoordinator;
import io.debezium.pipeline.meters.CommonEventMeter;
import io.debezium.pipeline.metrics.PipelineMetrics;
import io.debezium.pipeline.source.spi.EventMetadataProvider;
import io.debezium.pipeline.spi.OffsetContext;
import io.debezium.spi.schema.DataCollectionId;
import java.lang.reflect.Field;
import java.time.Instant;
import java.util.Map;
import org.apache.kafka.connect.data.Struct;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Formats the text of Debezium's metric {@code LastEvent} only for the events that {@link
 * SampledLag} has chosen. Doing it for each takes an eighth of Debezium's thread.
 */
final class SampledSummary implements EventMetadataProvider {

  private static final Logger LOG = LoggerFactory.getLogger(SampledSummary.class);

  private final EventMetadataProvider original;
  private @Nullable String summary;

  private SampledSummary(EventMetadataProvider original) {
    this.original = original;
  }

  /** Debezium has neither a setting nor a factory for this. */
  static void install(ChangeEventSourceCoordinator<?, ?> started) {
    try {
      Object metrics = field(ChangeEventSourceCoordinator.class, "streamingMetrics").get(started);
      Object meter = field(PipelineMetrics.class, "commonEventMeter").get(metrics);
      Field provider = field(CommonEventMeter.class, "metadataProvider");
      provider.set(meter, new SampledSummary((EventMetadataProvider) provider.get(meter)));
    } catch (ReflectiveOperationException | RuntimeException e) {
      LOG.warn("Debezium formats its metric LastEvent for every event, which is slower", e);
    }
  }

  private static Field field(Class<?> owner, String name) throws NoSuchFieldException {
    Field field = owner.getDeclaredField(name);
    field.setAccessible(true);
    return field;
  }

  @Override
  public String toSummaryString(
      DataCollectionId table, OffsetContext offset, Object key, Struct value) {
    if (summary == null || original.getEventTimestamp(table, offset, key, value) != null) {
      summary = original.toSummaryString(table, offset, key, value);
    }
    return summary;
  }

  @Override
  public Instant getEventTimestamp(
      DataCollectionId table, OffsetContext offset, Object key, Struct value) {
    return original.getEventTimestamp(table, offset, key, value);
  }

  @Override
  public Map<String, String> getEventSourcePosition(
      DataCollectionId table, OffsetContext offset, Object key, Struct value) {
    return original.getEventSourcePosition(table, offset, key, value);
  }

  @Override
  public String getTransactionId(
      DataCollectionId table, OffsetContext offset, Object key, Struct value) {
    return original.getTransactionId(table, offset, key, value);
  }
}
