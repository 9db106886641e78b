package org.outboxconnect.connect.internal.cdc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.Column;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.read.ChangeDecoder;
import org.outboxconnect.connect.internal.cdc.store.Catalog;

/** The direct reader's decoder without a server. It has seen the definition of one outbox. */
final class DecodedOutbox implements Catalog {

  static final int OID = 1;
  static final String EVENT_ID = new UUID(1, 1).toString();
  static final List<String> ROW = List.of(EVENT_ID, "order", "a", "Placed", "1", "{}");

  private static final int TEXT_OID = 25;
  private static final List<String> COLUMNS =
      List.of("id", "aggregate_type", "aggregate_id", "event_type", "payload", "headers");

  private final ChangeDecoder decoder =
      new ChangeDecoder(config(Map.of()), this, new Position.Origin("outbox/outbox", "session", 0));

  DecodedOutbox() throws SQLException {
    ByteBuffer relation = message('R').putInt(OID).put("public\0outbox\0d".getBytes(UTF_8));
    relation.putShort((short) COLUMNS.size());
    for (String column : COLUMNS) {
      relation.put(("\0" + column + "\0").getBytes(UTF_8)).putInt(TEXT_OID).putInt(-1);
    }
    decode(relation);
  }

  /** The required settings of a connector, with these additions. */
  static CdcConfig config(Map<String, String> more) {
    Map<String, String> settings = new HashMap<>();
    settings.put("database.hostname", "127.0.0.1");
    settings.put("database.dbname", "shop");
    settings.put("database.user", "relay");
    settings.put("topic.prefix", "outbox");
    settings.putAll(more);
    return new CdcConfig(settings);
  }

  /** Starts a message of pgoutput. */
  static ByteBuffer message(char kind) {
    return ByteBuffer.allocate(1_000).put((byte) kind);
  }

  /** An insert whose values all have this kind, which is 't' for text. */
  static ByteBuffer insert(int relationOid, char kind, List<String> values) {
    ByteBuffer insert = message('I').putInt(relationOid).put((byte) 'N');
    insert.putShort((short) values.size());
    values.forEach(text -> insert.put((byte) kind).putInt(text.length()).put(text.getBytes(UTF_8)));
    return insert;
  }

  /** The record of {@link #ROW}. */
  static SourceRecord event() throws SQLException {
    return new DecodedOutbox().decode(insert(OID, 't', ROW));
  }

  SourceRecord decode(ByteBuffer message) throws SQLException {
    return decoder.decode(message.duplicate().flip(), 7);
  }

  @Override
  public Map<String, Column> columns(String schema, String table) {
    return Map.of();
  }

  @Override
  public boolean mayBeOutbox(String schema, String table, List<String> columns) {
    return true;
  }

  @Override
  public boolean isCopy(String schema, String table, long transactionId) {
    return false;
  }
}
