package org.outboxconnect.document.internal;

import static java.util.Objects.requireNonNullElse;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.relay.store.Event;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.ReplayHeaders;
import org.outboxconnect.storeadmin.internal.Replays;
import org.outboxconnect.storeadmin.internal.Replays.Row;
import org.outboxconnect.storeadmin.internal.StoreAdminException;

/**
 * Replays the published events of a document store. To <i>replay</i> an event is to make it pending
 * (unpublished) again, so that the relay sends it once more. The events of each aggregate are
 * replayed in order.
 *
 * <p>The operator selects the events to replay, for example by their time or by their IDs. A
 * discarded event is marked as published too, although it was not delivered. Such an event is
 * replayed only if the operator selects it by its ID, and never for one consumer.
 */
final class DocumentReplay implements OutboxAdmin.Replay {

  /**
   * The maximum number of events in a replay. The store has no index that could return published
   * events in order. This class therefore sorts the events in memory, and has to limit their
   * number.
   */
  private static final int MAX_EVENTS = 200_000;

  private final DocumentOutboxAdmin admin;
  private final String headers;
  private final int discarded;
  private final int sent;
  private List<Item> remaining;

  DocumentReplay(
      DocumentOutboxAdmin admin,
      OutboxAdmin.Selection selection,
      UUID id,
      Replays.@Nullable Target target) {
    this.admin = admin;
    this.headers = ReplayHeaders.of(id, target);
    Set<String> ids = selection.ids() == null ? null : Set.copyOf(selection.ids());
    List<Item> matching =
        admin.call(outbox -> {
          try (Stream<Item> all = outbox.scan(selection).stream()) {
            return all.filter(
                    item -> item.isPending() ? item.replay() != null : item.publishedAt() != null)
                .filter(item -> ids == null || ids.contains(item.event().id()))
                .filter(item -> matches(item, selection))
                .limit(MAX_EVENTS + 1)
                .sorted(Comparator.comparing(Item::event, Event.ORDER))
                .toList();
          }
        });
    List<Item> others = matching.stream().filter(item -> !headers.equals(item.replay())).toList();
    ReplayHeaders.requireNoneWaiting(others.stream().filter(Item::isPending).count());
    boolean sendsDiscarded = ids != null && target == null;
    this.remaining = others.stream().filter(item -> sendsDiscarded || item.isDelivered()).toList();
    this.discarded = others.size() - remaining.size();
    this.sent = matching.size() - others.size();
    if (matching.size() > MAX_EVENTS) {
      throw new StoreAdminException(
          StoreAdminException.Kind.REFUSED,
          "The replay has more than %d events".formatted(MAX_EVENTS),
          "divide it with --since and --until");
    }
  }

  private static boolean matches(Item item, OutboxAdmin.Selection selection) {
    Instant time = requireNonNullElse(item.createdAt(), Instant.EPOCH);
    return allows(selection.aggregateType(), item.event().aggregateType())
        && allows(selection.aggregateId(), item.event().aggregateId())
        && allows(selection.eventType(), item.eventType())
        && (selection.since() == null || !time.isBefore(selection.since()))
        && (selection.until() == null || time.isBefore(selection.until()));
  }

  private static boolean allows(@Nullable String wanted, @Nullable String actual) {
    return wanted == null || wanted.equals(actual);
  }

  @Override
  public Map<String, Long> remaining() {
    return remaining.stream()
        .collect(
            Collectors.groupingBy(
                item -> String.valueOf(item.event().aggregateType()),
                TreeMap::new,
                Collectors.counting()));
  }

  @Override
  public Replays.Rows rows() {
    return action -> read(admin, remaining, action);
  }

  /** Implements {@link OutboxAdmin#rowsOf}. */
  static Replays.Rows rowsOf(DocumentOutboxAdmin admin, Set<String> aggregateIds) {
    OutboxAdmin.Selection any = new OutboxAdmin.Selection(null, null, null, null, null, null);
    return action ->
        read(
            admin,
            admin.call(outbox -> {
              try (Stream<Item> all = outbox.scan(any).stream()) {
                return all.filter(item -> item.isUnpublished() || item.isDelivered())
                    .filter(
                        item -> aggregateIds.contains(String.valueOf(item.event().aggregateId())))
                    .toList();
              }
            }),
            action);
  }

  /** Fetches the content of the items, because a scan omits it. */
  private static void read(DocumentOutboxAdmin admin, List<Item> items, Consumer<Row> action) {
    for (List<String> keys : Items.chunks(items.stream().map(Item::key).toList(), 100)) {
      for (Item item : admin.call(outbox -> outbox.fetch(keys, true))) {
        Event event = item.event();
        action.accept(
            new Row(
                event.id(),
                event.position(),
                String.valueOf(event.aggregateType()),
                String.valueOf(event.aggregateId()),
                String.valueOf(item.eventType()),
                item.headers(),
                item.payload()));
      }
    }
  }

  @Override
  public long discarded() {
    return discarded;
  }

  @Override
  public long sent() {
    return sent;
  }

  /**
   * Makes up to {@code limit} of the remaining events pending, and returns their number. An event
   * cannot be made pending if it has expired, or if another process has already replayed it. If
   * that applies to all events of a batch, this method continues with the next batch.
   */
  @Override
  public int advance(int limit) {
    int taken = 0;
    while (taken == 0 && !remaining.isEmpty()) {
      List<Item> next = remaining.subList(0, Math.min(limit, remaining.size()));
      taken = admin.call(outbox -> outbox.replay(next, headers));
      remaining = remaining.subList(next.size(), remaining.size());
    }
    return taken;
  }
}
