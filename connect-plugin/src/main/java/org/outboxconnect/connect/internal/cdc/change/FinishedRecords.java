package org.outboxconnect.connect.internal.cdc.change;

import static java.util.Objects.requireNonNullElse;

import java.util.Map;
import org.apache.kafka.common.config.AbstractConfig;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.data.Schema;
import org.apache.kafka.connect.header.Headers;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.config.Chain;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.records.internal.header.HeaderSelection;
import org.outboxconnect.records.internal.header.HeaderSet;
import org.outboxconnect.records.internal.header.InvalidHeadersException;
import org.outboxconnect.records.internal.row.Column;
import org.outboxconnect.smt.internal.plugin.RecordHeaders;

/**
 * Turns a pending row into the record that {@code OutboxHeaders} and EventRouter would make of its
 * change event. Their predicate then lets the record pass. That spares a backlog the building and
 * unwrapping of each change event, and works only for the {@linkplain Chain#isPackaged packaged
 * chain}.
 */
final class FinishedRecords {

  /** EventRouter creates spans if this class is present. */
  private static final String OPEN_TELEMETRY = "/io/opentelemetry/api/GlobalOpenTelemetry.class";

  private final EventSettings settings;
  private final HeaderSelection selection;
  private final Map<String, String> partition;
  private final String heartbeatTopic;

  private FinishedRecords(CdcConfig config, EventSettings settings, Chain chain) {
    this.settings = settings;
    this.selection =
        HeaderSelection.of(
            new AbstractConfig(
                HeaderSelection.addTo(new ConfigDef()), chain.headerSettings(), false));
    this.partition = config.sourcePartition();
    this.heartbeatTopic = config.heartbeatTopic();
  }

  /** Returns null if the connector's SMTs or converters could give other bytes. */
  static @Nullable FinishedRecords of(CdcConfig config, EventSettings settings) {
    Chain chain = new Chain(config.given());
    boolean mayTrace = FinishedRecords.class.getResource(OPEN_TELEMETRY) != null;
    return chain.isPackaged() && !mayTrace ? new FinishedRecords(config, settings, chain) : null;
  }

  /**
   * Returns a row's finished event, or null if the row needs the SMTs. They fill in a column's
   * default, and they count and log invalid trace headers.
   */
  @Nullable CdcEvent eventOf(StoredRow row, RowKey key) {
    if (!row.table().layout().isStandard || row.hasNull()) {
      return null;
    }
    HeaderSet derived;
    try {
      derived = HeaderSet.of(row, selection);
    } catch (InvalidHeadersException invalid) {
      return null;
    }
    String topic = settings.topicOf(row.text(Column.AGGREGATE_TYPE), row.topic());
    if (derived.droppedTraceHeader() != null
        || derived.droppedTracestateMembers() > 0
        || topic.equals(heartbeatTopic)) {
      return null;
    }
    SourceRecord record =
        new SourceRecord(
            partition,
            new RunOffset(),
            topic,
            null,
            Schema.STRING_SCHEMA,
            row.text(Column.AGGREGATE_ID),
            Schema.STRING_SCHEMA,
            row.text(Column.PAYLOAD),
            System.currentTimeMillis());
    CdcEvent event = new CdcEvent(record, row, key, settings);
    Headers headers = new RecordHeaders(event.notes()).addTo(event.headers(), derived);
    headers.addString(HeaderNames.ID, requireNonNullElse(derived.adoptedId(), row.id()));
    return event;
  }
}
