package org.outboxconnect.connect.internal.cdc.read;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.ColumnType;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Catalog;
import org.outboxconnect.postgresql.internal.replication.PgOutput;

/**
 * Turns the inserts that PostgreSQL's pgoutput plugin sends into change events, which are Connect
 * records in Debezium's format.
 */
public final class ChangeDecoder {

  private final Catalog catalog;
  private final ChangeEvents events;
  private final Position.Origin origin;
  private final Map<Integer, ChangeEvents.Table> tables = new HashMap<>();
  private Position.Transaction transaction = new Position.Transaction(0, 0, 0);
  private Position position = Position.NONE;

  public ChangeDecoder(CdcConfig config, Catalog catalog, Position.Origin origin) {
    this.catalog = catalog;
    this.events = new ChangeEvents(config);
    this.origin = origin;
  }

  /**
   * Decodes one message of the pgoutput protocol into a change event. Returns null unless the
   * message is an insert.
   *
   * @param lsn the message's LSN, which the replication protocol sends outside these bytes
   */
  public @Nullable SourceRecord decode(ByteBuffer bytes, long lsn) throws SQLException {
    try {
      PgOutput.Message message = PgOutput.parse(bytes);
      if (message instanceof PgOutput.Insert insert) {
        return insert(insert, lsn);
      } else if (message instanceof PgOutput.Begin begin) {
        transaction =
            new Position.Transaction(
                begin.transactionId(), begin.commitMicros(), transaction.previousCommit());
      } else if (message instanceof PgOutput.Commit commit) {
        transaction = new Position.Transaction(0, 0, commit.endLsn());
      } else if (message instanceof PgOutput.Relation relation) {
        tables.put(relation.oid(), tableOf(relation));
      }
      return null;
    } catch (PgOutput.UnexpectedMessageException e) {
      throw unexpected(String.valueOf(e.getMessage()));
    }
  }

  private ChangeEvents.Table tableOf(PgOutput.Relation relation) throws SQLException {
    Map<String, ColumnType> types = new LinkedHashMap<>();
    relation.columnTypes().forEach((name, oid) -> types.put(name, ColumnType.withOid(oid)));
    Map<String, Column> columns = Map.of();
    if (types.containsKey("aggregate_type")) {
      columns = catalog.columns(relation.schema(), relation.table());
    }
    return events.table(relation.schema(), relation.table(), types, columns);
  }

  private SourceRecord insert(PgOutput.Insert insert, long lsn) {
    ChangeEvents.Table table = tables.get(insert.relationOid());
    @Nullable String[] texts = insert.values();
    if (table == null || texts.length != table.types().size()) {
      throw unexpected("an insert that matches no definition of its table");
    }
    @Nullable Object[] values = new Object[texts.length];
    for (int i = 0; i < values.length; i++) {
      String text = texts[i];
      values[i] = text == null ? null : table.types().get(i).parse(text);
    }
    position = position.next(transaction, lsn, origin);
    return events.insert(table, values, position);
  }

  private static ConnectException unexpected(String what) {
    return new ConnectException(
        "The direct reader cannot decode %s. No event is lost. [Hint: set reader=debezium, and report this]"
            .formatted(what));
  }
}
