package org.outboxconnect.connect.internal.cdc;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/** Turns a session's changes and fallback rows into one ordered sequence of records. */
final class Merge {

  private final CdcConnection database;
  private final ChangeStream stream;
  private final ChangeFilter filter;
  private final FallbackRows fallback;
  private final Probes probes;
  private final Position.Origin origin;

  /** The changes up to this one were delivered by an earlier session. */
  private final Position delivered;

  private final Deque<SourceRecord> changes = new ArrayDeque<>();

  /** Fallback rows have no position, and repeat the offset of the previous record. */
  private Position previous;

  Merge(
      CdcConnection database,
      ChangeStream stream,
      ChangeFilter filter,
      FallbackRows fallback,
      Probes probes,
      Position.Origin origin,
      Position delivered) {
    this.database = database;
    this.stream = stream;
    this.filter = filter;
    this.fallback = fallback;
    this.probes = probes;
    this.origin = origin;
    this.delivered = delivered;
    // Without a session, so that it is never confirmed: it may belong to another server.
    this.previous = delivered.from(new Position.Origin(origin.source(), "", 0));
  }

  /**
   * Returns either streamed changes or fallback rows.
   *
   * @param outboxes the registered ones
   */
  List<SourceRecord> next(List<String> outboxes) throws SQLException, InterruptedException {
    if (changes.isEmpty()) {
      changes.addAll(stream.poll());
    }
    List<SourceRecord> records = new ArrayList<>(changes.size());
    while (!changes.isEmpty() && !waitsForFallbackRows(changes.getFirst())) {
      SourceRecord record = convert(changes.removeFirst(), outboxes);
      if (record != null) {
        records.add(record);
        previous = positionOf(record);
      }
    }
    return records.isEmpty() && !changes.isEmpty()
        ? fallback.take(positionOf(changes.getFirst()).lsn(), previous)
        : records;
  }

  /** The offset for a record that has none, once every record so far is returned or stored. */
  Position previous() {
    return previous;
  }

  private boolean waitsForFallbackRows(SourceRecord change) throws SQLException {
    if (filter.isNew(change)) {
      database.findHomes(); // its outbox may have a registry of its own
    }
    if (stream.isInherited()) {
      return false;
    } else if (fallback.areDueBefore(positionOf(change))) {
      return true;
    }
    stream.verify(fallback.queriedAt());
    return false;
  }

  private @Nullable SourceRecord convert(SourceRecord change, List<String> outboxes)
      throws SQLException, InterruptedException {
    Position position = positionOf(change);
    ChangeFilter.Kind kind = filter.kindOf(change, position, outboxes);
    boolean isProbe = kind == ChangeFilter.Kind.EVENT && !probes.noteRow(change, position);
    if (isProbe || position.isCoveredBy(delivered)) {
      return null;
    }
    return switch (kind) {
      case OTHER_TABLE -> null;
      case HEARTBEAT -> heartbeat(position);
      case EVENT -> fallback.deduplicate(filter.event(change), position);
      case NOT_A_ROW -> filter.unlessForeignMessage(change, position, fallback.queriedAt().lsn());
    };
  }

  /** Confirming a change's own LSN keeps its transaction, which commits after it. */
  private SourceRecord heartbeat(Position position) {
    probes.noteHeartbeat(position);
    long confirmable = Math.max(origin.startLsn(), position.lsn());
    return filter.heartbeat(
        position.from(new Position.Origin(origin.source(), origin.session(), confirmable)));
  }

  private static Position positionOf(SourceRecord record) {
    return (Position) record.sourceOffset();
  }
}
