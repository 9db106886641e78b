package org.outboxconnect.connect.internal.cdc.read;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.store.Catalog;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.connect.internal.cdc.store.Probes;
import org.outboxconnect.connect.internal.delivery.Receipt;

/**
 * Turns the slot's changes and the fallback rows into one ordered sequence of records. A
 * <i>fallback row</i> is an event that stays in the outbox table because the slot cannot deliver
 * it. An instance lasts for one {@code Session}, which is one connection to the slot.
 *
 * <p>A fallback row is read from the outbox table instead of the slot, but has to reach Kafka
 * before the later events of its aggregate. A change from the slot therefore waits until the
 * fallback rows that were written before it have been returned. This class also drops the changes
 * that an earlier session has delivered, and those that are not events.
 */
public final class Merge implements Records {

  private final Catalog catalog;
  private final ChangeEvents events;
  private final ChangeStream stream;
  private final ChangeFilter filter;
  private final FallbackRows fallback;
  private final Probes probes;
  private final Position.Origin origin;

  /** An earlier session has delivered the changes up to and including this position. */
  private final Position delivered;

  /** Whether the stream has yet to reach the transaction of {@link #delivered}. */
  private boolean isBeforeDelivered;

  private Consumer<CdcEvent> onDelivered = event -> {};

  private final Deque<SourceRecord> changes = new ArrayDeque<>();

  /**
   * The position of the last record that was created from a change of the slot. A fallback row has
   * no position in the slot, so its record uses this position as its offset.
   */
  private Position previous;

  public Merge(
      CdcStore store,
      CdcConfig config,
      ChangeStream stream,
      FallbackRows fallback,
      Position.Origin origin,
      Position delivered) {
    this.catalog = store.catalog();
    this.events = new ChangeEvents(config);
    this.stream = stream;
    this.filter = new ChangeFilter(catalog, config);
    this.fallback = fallback;
    this.probes = store.probes();
    this.origin = origin;
    this.delivered = delivered;
    // The initial position comes from an earlier session, which may have read from another server.
    // That position must therefore never be confirmed to the slot. The relay confirms only
    // positions that carry the current session's ID, so give this position an empty session ID.
    this.previous = delivered.from(new Position.Origin(origin.source(), "", 0));
  }

  /**
   * Makes this class report each event that it drops because an earlier session has delivered it,
   * so that the event's row can be settled.
   *
   * @param coversEarlierTransactions whether the slot is proven to contain the transaction of the
   *     delivered position, and has not been advanced to it. All changes before that transaction
   *     are then dropped too
   */
  public void reportDelivered(Consumer<CdcEvent> listener, boolean coversEarlierTransactions) {
    onDelivered = listener;
    isBeforeDelivered = coversEarlierTransactions;
  }

  /**
   * The state of the server at a moment after all changes that {@link #next} has returned were
   * written.
   */
  public Moment moment() {
    return fallback.queriedAt();
  }

  /** Returns either changes from the slot or fallback rows, but never a mix of both. */
  @Override
  public List<SourceRecord> next(Set<String> outboxes) throws SQLException, InterruptedException {
    if (changes.isEmpty()) {
      changes.addAll(stream.poll());
    }
    List<SourceRecord> records = new ArrayList<>(changes.size());
    while (!changes.isEmpty() && !waitsForFallbackRows(changes.getFirst())) {
      SourceRecord record = convert(changes.removeFirst(), outboxes);
      if (record != null) {
        records.add(record);
        previous = Position.of(record);
      }
    }
    boolean isFirstChangeWaiting = records.isEmpty() && !changes.isEmpty();
    if (isFirstChangeWaiting) {
      return fallback.take(Position.of(changes.getFirst()).lsn(), previous);
    }
    return records;
  }

  /**
   * Passes a {@link Receipt} to the stream of changes. A receipt shows whether Kafka has
   * acknowledged a batch of records and the events before that batch. Before you call this method,
   * every record that {@link #next} has returned must either be covered by the receipt or be stored
   * as a held event. A <i>held event</i> is an event that the relay keeps in a table in order to
   * send it later.
   *
   * <p>The stream assumes that a receipt applies to all changes of the stream's last poll. However,
   * {@link #next} may have returned only some of those changes so far. While the others are still
   * waiting, this method therefore does not pass the receipt on.
   */
  @Override
  public void sent(Receipt receipt) {
    if (changes.isEmpty()) {
      stream.sent(receipt);
    }
  }

  @Override
  public Position previous() {
    return previous;
  }

  private boolean waitsForFallbackRows(SourceRecord change) throws SQLException {
    if (filter.isNew(change)) {
      // An unknown table may be an outbox in a newly migrated schema, which has its own registry
      // and fallback rows.
      catalog.findInstallations();
    }
    if (stream.isInherited()) {
      return false;
    } else if (fallback.areDueBefore(Position.of(change))) {
      return true;
    }
    stream.verify(fallback.queriedAt());
    return false;
  }

  private @Nullable SourceRecord convert(SourceRecord change, Set<String> outboxes)
      throws SQLException, InterruptedException {
    Position position = Position.of(change);
    ChangeFilter.Kind kind = filter.kindOf(change, position, outboxes);
    boolean isProbe = kind == ChangeFilter.Kind.EVENT && !probes.noteRow(change, position);
    if (isDelivered(position)) {
      if (kind == ChangeFilter.Kind.EVENT && !isProbe) {
        onDelivered.accept(filter.event(change));
      }
      return null;
    } else if (isProbe) {
      return null;
    }
    return switch (kind) {
      case OTHER_TABLE -> null;
      case HEARTBEAT -> heartbeat(position);
      case EVENT -> fallback.deduplicate(filter.event(change), position);
      case NOT_A_ROW -> filter.unlessForeignMessage(change, position, fallback.queriedAt().lsn());
    };
  }

  private boolean isDelivered(Position position) {
    // The LSN ends the skipping even if the stream should never show the delivered transaction.
    isBeforeDelivered =
        isBeforeDelivered
            && !position.sharesTransactionWith(delivered)
            && position.commitLsn() < delivered.commitLsn();
    return isBeforeDelivered || position.isCoveredBy(delivered);
  }

  /**
   * Creates a heartbeat record whose offset lets the slot advance to the LSN at which the
   * heartbeat's row was inserted. The heartbeat's transaction commits after that LSN, so the slot
   * does not advance past that transaction.
   */
  private SourceRecord heartbeat(Position position) {
    probes.noteHeartbeat(position);
    long confirmable = Math.max(origin.startLsn(), position.lsn());
    return events.heartbeat(
        position.from(new Position.Origin(origin.source(), origin.session(), confirmable)));
  }
}
