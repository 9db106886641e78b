package org.outboxconnect.connect.internal.cdc.read;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.connect.internal.cdc.change.CdcEvent;
import org.outboxconnect.connect.internal.cdc.change.ChangeEvents;
import org.outboxconnect.connect.internal.cdc.change.Position;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.connect.internal.cdc.slot.Slot;
import org.outboxconnect.connect.internal.cdc.store.Baseline;
import org.outboxconnect.connect.internal.cdc.store.CdcStore;
import org.outboxconnect.connect.internal.cdc.store.ChangeStream;
import org.outboxconnect.connect.internal.cdc.store.Moment;
import org.outboxconnect.connect.internal.cdc.store.SlotStore;

/**
 * Turns the slot's changes into the records of events and heartbeats. It drops the changes of other
 * tables, and sets aside the events that an earlier session has delivered. An instance lasts for
 * one {@code Session}, which is one connection to the slot.
 */
public final class FilteredStream {

  /**
   * The result of one poll.
   *
   * @param delivered the events that an earlier session has delivered, whose rows may be pending
   */
  public record Batch(List<SourceRecord> records, List<CdcEvent> delivered) {}

  private final SlotStore slot;
  private final ChangeEvents events;
  private final ChangeStream stream;
  private final ChangeFilter filter;
  private final Position.Origin origin;

  /** The outboxes whose rows can be read from their tables, as {@code schema.table}. */
  private final Set<String> withBaseline;

  /** An earlier session has delivered the changes up to and including this position. */
  private final Position delivered;

  /** Whether the stream has yet to reach the transaction of {@link #delivered}. */
  private boolean isBeforeDelivered;

  private Moment moment = Moment.NEVER;
  private boolean isMomentOutdated;

  public FilteredStream(
      CdcStore store,
      CdcConfig config,
      ChangeStream stream,
      Position.Origin origin,
      Slot.Delivered delivered,
      List<Baseline> baselines) {
    this.slot = store.slot();
    this.events = new ChangeEvents(config);
    this.stream = stream;
    this.filter = new ChangeFilter(store.catalog(), events);
    this.origin = origin;
    this.withBaseline =
        baselines.stream().map(each -> each.outbox().plainName()).collect(Collectors.toSet());
    this.delivered = delivered.position();
    this.isBeforeDelivered = delivered.isVerified();
  }

  /**
   * The position at which this session has resumed. It comes from an earlier session, which may
   * have read from another server. Its session ID is therefore empty, so that it is never confirmed
   * to the slot.
   */
  public Position start() {
    return delivered.from(new Position.Origin(origin.source(), "", 0));
  }

  /**
   * Returns the state of the server at a moment after all polled changes were committed, and throws
   * if the stream may have omitted a change. One query covers all changes that are in the slot by
   * then, so a backlog needs no further one.
   */
  public Moment moment() throws SQLException {
    if (isMomentOutdated) {
      moment = slot.observe();
      stream.verify(moment);
      isMomentOutdated = false;
    }
    return moment;
  }

  /** See {@link ChangeStream#mayHaveDroppedChanges}. */
  public boolean mayHaveDroppedChanges() {
    return stream.mayHaveDroppedChanges();
  }

  /**
   * Returns the next changes, or none after a short wait.
   *
   * @param outboxes the registered outboxes, as {@code schema.table}
   */
  public Batch poll(Set<String> outboxes) throws SQLException, InterruptedException {
    List<SourceRecord> changes = stream.poll();
    isMomentOutdated = isMomentOutdated || changes.stream().anyMatch(this::mayFollowMoment);
    Batch batch = new Batch(new ArrayList<>(changes.size()), new ArrayList<>());
    for (SourceRecord change : changes) {
      add(change, outboxes, batch);
    }
    return batch;
  }

  private boolean mayFollowMoment(SourceRecord change) {
    Position position = Position.of(change);
    return position.lsn() >= moment.lsn() || position.commitMicros() >= moment.micros();
  }

  private void add(SourceRecord change, Set<String> outboxes, Batch batch)
      throws SQLException, InterruptedException {
    Position position = Position.of(change);
    ChangeFilter.Kind kind = filter.kindOf(change, position, outboxes);
    boolean isDelivered = isDelivered(position);
    if (kind == ChangeFilter.Kind.EVENT || kind == ChangeFilter.Kind.PARTIAL_EVENT) {
      CdcEvent event = filter.event(change);
      if (kind == ChangeFilter.Kind.PARTIAL_EVENT && withBaseline.contains(event.outbox())) {
        // It was written while the publication was broken, so its row comes from the table.
        return;
      } else if (isDelivered) {
        batch.delivered.add(event);
      } else {
        batch.records.add(event);
      }
    } else if (!isDelivered && kind != ChangeFilter.Kind.OTHER_TABLE) {
      batch.records.add(kind == ChangeFilter.Kind.HEARTBEAT ? heartbeat(position) : change);
    }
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
    long confirmable = Math.max(origin.startLsn(), position.lsn());
    return events.heartbeat(
        position.from(new Position.Origin(origin.source(), origin.session(), confirmable)));
  }
}
