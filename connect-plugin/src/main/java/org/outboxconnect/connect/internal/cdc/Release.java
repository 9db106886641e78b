package org.outboxconnect.connect.internal.cdc;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Sends the events of a {@link HeldTable} that can leave. A pass reads the table once, in order,
 * and starts only when something has changed, so events that wait cost nothing.
 *
 * <p>One page is in flight at a time, and is deleted before anything else is read. An aggregate
 * with a row before the current page is therefore one that still has to wait.
 */
final class Release {

  private static final long NO_PASS = -1;

  private record Sent(long place, SourceRecord record, String topic) {}

  final HeldTable table;
  private final HeldColumns columns;
  private final Holding.Parts parts;
  private long cursor;
  private boolean isAtEnd;
  private List<Sent> inFlight = List.of();

  /** How many records the gate had before those in flight. */
  private long gateNumber;

  Release(HeldTable table, HeldColumns columns, Holding.Parts parts) {
    this.table = table;
    this.columns = columns;
    this.parts = parts;
  }

  void startPass() {
    cursor = 0;
    isAtEnd = false;
  }

  boolean isInPass() {
    return cursor != NO_PASS;
  }

  boolean isInFlight() {
    return !inFlight.isEmpty();
  }

  /** The events of the next page that can be sent. It records why the others cannot. */
  List<SourceRecord> nextPage(Position previous) throws SQLException {
    List<HeldTable.Row> page = table.page(cursor);
    Set<Long> waiting = new HashSet<>();
    List<HeldTable.Outcome> outcomes = new ArrayList<>();
    List<Sent> sent = new ArrayList<>();
    for (HeldTable.Row row : page) {
      HeldColumns.Stored stored = row.columns();
      Sent sendable =
          stored == null || waiting.contains(row.hash())
              ? null
              : check(row, stored, previous, outcomes);
      if (sendable == null) {
        waiting.add(row.hash());
      } else {
        sent.add(sendable);
      }
      cursor = row.place();
    }
    table.record(outcomes);
    isAtEnd = page.isEmpty() || page.get(page.size() - 1).isLast();
    inFlight = sent;
    gateNumber = parts.gate().added();
    endPassIfDone();
    return sent.stream().map(Sent::record).toList();
  }

  private @Nullable Sent check(
      HeldTable.Row row,
      HeldColumns.Stored stored,
      Position previous,
      List<HeldTable.Outcome> outcomes)
      throws SQLException {
    Triage.Stay stay = Triage.NO_EVENT;
    String topic = row.topic();
    if (stored.isEvent()) {
      SourceRecord change = columns.change(row.schema(), row.table(), stored, previous);
      parts.notes().accept(change);
      Triage.Event event = requireNonNull(parts.triage().eventOf(change));
      topic = parts.triage().topicOf(event);
      stay = parts.triage().check(event);
      if (stay == null) {
        return new Sent(row.place(), change, topic);
      }
      parts.progress().reportStay(event.id(), topic, stay);
    }
    if (!stay.state().equals(row.state()) || !topic.equals(row.topic())) {
      outcomes.add(new HeldTable.Outcome(row.place(), stay.state(), topic, stay.reason()));
    }
    return null;
  }

  /** Call it when the gate is idle again. */
  void deleteAll() throws SQLException {
    delete(inFlight);
  }

  /** Call it when the session ends. A skipped test event only makes it delete too few. */
  void deleteAcknowledged() throws SQLException {
    long settled = Math.max(0, parts.gate().settled() - gateNumber);
    isAtEnd = false;
    delete(inFlight.subList(0, (int) Math.min(inFlight.size(), settled)));
  }

  private void delete(List<Sent> acknowledged) throws SQLException {
    table.record(
        acknowledged.stream()
            .map(sent -> new HeldTable.Outcome(sent.place, "delivered", sent.topic, null))
            .toList());
    parts.progress().released.add(acknowledged.size());
    inFlight = List.of();
    endPassIfDone();
  }

  /** Whatever is stored after the last page has to wait too. */
  private void endPassIfDone() throws SQLException {
    if (isAtEnd && inFlight.isEmpty()) {
      cursor = NO_PASS;
      isAtEnd = false;
      table.loadAggregates();
    }
  }

  /** Returns false if the record is not one of this table's. */
  @SuppressWarnings("ReferenceEquality") // two records can be equal
  boolean parkRefused(SourceRecord record, String cause) throws SQLException {
    for (Sent sent : inFlight) {
      if (sent.record == record) {
        table.record(List.of(new HeldTable.Outcome(sent.place, "refused", sent.topic, cause)));
        return true;
      }
    }
    return false;
  }
}
