package org.outboxconnect.client;

import java.lang.System.Logger.Level;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.client.internal.CallSites;
import org.outboxconnect.client.internal.ConsumedIds;
import org.outboxconnect.client.internal.RecordIds;
import org.outboxconnect.contract.internal.HeaderNames;
import org.outboxconnect.contract.internal.Utf8;

/**
 * Decides whether a record keeps its own event ID. A record that the application passes to {@link
 * OutboxProducer} may already have a header {@code eventId}. That header is either kept or replaced
 * with a new ID. Thread-safe.
 *
 * <p>Neither choice is safe for every application. If a chosen ID is replaced, consumers apply an
 * event twice when it is sent twice. If a copied ID is kept, they skip the new record as a
 * duplicate of the one that it came from.
 */
final class OwnEventIds {

  private static final int MAX_LOGGED = 1_000;

  /** Whether a record's own event ID is kept; null if the application has not chosen. */
  private final @Nullable Boolean keeps;

  private final Set<String> loggedTopics = ConcurrentHashMap.newKeySet();

  OwnEventIds(Map<String, ?> settings) {
    String key = OutboxProducer.KEEP_EVENT_ID_CONFIG;
    this.keeps = (Boolean) ConfigDef.parseType(key, settings.get(key), ConfigDef.Type.BOOLEAN);
  }

  /** Returns the record's own event ID if it is kept, or null if the record gets a new one. */
  @Nullable String keptId(ProducerRecord<?, ?> record, CurrentTransaction transaction) {
    Header own = record.headers().lastHeader(HeaderNames.EVENT_ID);
    if (own == null || own.value() == null || own.value().length == 0) {
      return null;
    } else if (keeps == null) {
      if (!ConsumedIds.contains(own.value())) {
        refuseOrWarn(record.topic(), transaction);
      }
      return null;
    } else if (keeps && RecordIds.uuid(own) == null && isFirstFor(record.topic())) {
      System.getLogger(OutboxProducer.class.getName())
          .log(
              Level.WARNING,
              "The kept header eventId for topic [%s] is not a UUID, so an InboxConsumer or @InboxEventListener does not use it by default. This is logged once. [Hint: let those identify by topic-event-id-or-position; @Idempotent needs no change]"
                  .formatted(record.topic()));
    }
    return keeps ? textOf(own) : null;
  }

  /** Refuses an ID of unknown meaning, unless that would lose the event without anyone noticing. */
  private void refuseOrWarn(String topic, CurrentTransaction transaction) {
    if (transaction.noticesFailure()) {
      throw new InvalidEventException(describeUnknown(topic, ""), null);
    } else if (isFirstFor(topic)) {
      System.getLogger(OutboxProducer.class.getName())
          .log(Level.WARNING, describeUnknown(topic, " It is replaced. This is logged once."));
    }
  }

  private static String describeUnknown(String topic, String consequence) {
    return "%s sends to topic [%s] with a header eventId that does not come from a record that this thread is consuming.%s [Hint: if the ID identifies this event, set outbox.kafka.keep-event-id=true; if it is copied from another record, set it to false, which replaces the ID; without Spring, the producer setting is %s]"
        .formatted(
            CallSites.current().orElse("A framework"),
            topic,
            consequence,
            OutboxProducer.KEEP_EVENT_ID_CONFIG);
  }

  private boolean isFirstFor(String topic) {
    return loggedTopics.size() < MAX_LOGGED && loggedTopics.add(topic);
  }

  private static String textOf(Header header) {
    String text = Utf8.decode(header.value());
    if (text == null || text.indexOf('\0') >= 0) {
      throw new InvalidEventException(
          "Cannot keep a header eventId that is not text in UTF-8. [Hint: send it as text, or rename it]",
          null);
    }
    return text;
  }
}
