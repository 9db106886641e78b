package org.outboxconnect.document.internal;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.outboxconnect.storeadmin.internal.ParkedEvents.Content;
import org.outboxconnect.storeadmin.internal.PendingEvents;
import org.outboxconnect.storeadmin.internal.StoreAdminException;

/** Lists and discards the unpublished events of an outbox. It sorts them by position in memory. */
record DocumentPendingEvents(DocumentOutboxAdmin admin) implements PendingEvents {

  private static final int FETCHED_ITEMS = 32;

  @Override
  public void forEach(boolean withContent, Consumer<Pending> action) {
    read(withContent, (item, event) -> action.accept(event));
  }

  private void read(boolean withContent, BiConsumer<Item, Pending> action) {
    Map<String, Item> items = new HashMap<>();
    Map<String, String> reasons = new HashMap<>();
    admin.call(DocumentPendingEvents::backlog).forEach(item -> items.put(item.key(), item));
    admin
        .call(outbox -> ParkedEntry.load(outbox, ParkedEntry::needsOperator))
        .forEach((entry, item) -> {
          items.put(item.key(), item);
          reasons.put(item.key(), entry.reason());
        });
    List<String> keys =
        items.values().stream()
            .sorted(Comparator.comparingLong(item -> item.event().position()))
            .map(Item::key)
            .toList();
    for (List<String> chunk : Items.chunks(keys, FETCHED_ITEMS)) {
      // Fetch the items again, because the listing of the backlog can be outdated.
      Map<String, Item> current =
          admin.call(outbox -> Items.pendingByKey(outbox, chunk, withContent));
      for (String key : chunk) {
        Item item = current.get(key);
        if (item != null) {
          var event = item.event();
          Content content = new Content(item.headers(), item.payload());
          action.accept(
              item,
              Pending.polled(
                  event.id(),
                  reasons.get(key),
                  event.aggregateType(),
                  event.aggregateId(),
                  content));
        }
      }
    }
  }

  @Override
  public long discard(boolean withContent, Predicate<Pending> selected) {
    List<String> keys = new ArrayList<>();
    read(
        withContent,
        (item, event) -> {
          if (selected.test(event)) {
            keys.add(item.key());
          }
        });
    List<Item> items =
        List.copyOf(admin.call(outbox -> Items.pendingByKey(outbox, keys, false)).values());
    new DocumentParkedEvents(admin).discardItems(items);
    return items.size();
  }

  @Override
  public long correct(
      Predicate<Pending> selected, Function<Pending, Map<String, String>> correction) {
    throw new StoreAdminException(
        StoreAdminException.Kind.REFUSED,
        "Events in this kind of store cannot be corrected by this command, so nothing was retried",
        "stop the relays, edit the items with the store's own client, run parked retry --all, and start the relays");
  }

  private static List<Item> backlog(EventCollection outbox) {
    try (var items = outbox.backlog().stream()) {
      return items.toList();
    }
  }
}
