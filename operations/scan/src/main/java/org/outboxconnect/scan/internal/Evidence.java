package org.outboxconnect.scan.internal;

import java.util.EnumMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Collects the lines of a scanned source tree that show which parts of an outbox setup the
 * application already has, such as a relay, an inbox or a cleanup job.
 */
public final class Evidence {

  /**
   * The parts of an outbox setup that the scanner looks for. Each part has a regular expression,
   * and a line that matches the expression is evidence that the application has that part.
   */
  enum Kind {
    CDC_RELAY("OutboxCdcSource|outboxctl\\b.* install(?!.*polling)"),
    DEBEZIUM_RELAY("outbox\\.EventRouter"),
    POLLING_RELAY("PollingOutboxSource|outboxctl\\b.* install.*polling"),
    ORDERING_KEY("@AggregateId|table\\.field\\.event\\.key"),
    INBOX(
        "@InboxListener|InboxConsumer\\.builder|Inbox\\.forConsumer|inbox_(record|record_local|first_time)\\("),
    CONSUMER(
        "@(Kafka|Rabbit|Sqs|Jms|Stream)Listener|@Incoming\\(|@(Event|Message)Pattern\\(|KafkaConsumer(<[^>]*>)?\\("
            + "|each(Message|Batch) *:|kafka\\.NewReader\\(|NewConsumer(Group)?\\(|basic_consume\\("),
    CLEANUP(
        "outbox_cleanup|outbox_drop_partitions|OutboxHousekeeping\\.|outboxctl\\b.* cleanup|outbox-spring-boot-starter"),
    ALERTING(
        "replication-slot-monitor|outbox_finding_severity|OutboxOldestUnpublishedTooOld|pg_replication_slots_\\w+");

    private final Pattern pattern;

    Kind(String regex) {
      this.pattern = Pattern.compile(regex);
    }
  }

  private static final Pattern NOT_CODE =
      Pattern.compile("\\s*(//|#|/?\\*|--|<!--|import\\b|from\\b).*");

  private final Map<Kind, Set<String>> places = new EnumMap<>(Kind.class);

  void read(String path, String text) {
    List<Kind> kinds =
        Stream.of(Kind.values()).filter(kind -> kind.pattern.matcher(text).find()).toList();
    List<String> lines = kinds.isEmpty() ? List.of() : text.lines().toList();
    for (int i = 0; i < lines.size(); i++) {
      for (Kind kind : kinds) {
        if (kind.pattern.matcher(lines.get(i)).find()
            && !NOT_CODE.matcher(lines.get(i)).matches()) {
          places.computeIfAbsent(kind, any -> new LinkedHashSet<>()).add(path + ":" + (i + 1));
        }
      }
    }
  }

  /**
   * Returns the lines that are evidence of the given part of the setup, each as {@code file:line}.
   */
  Set<String> of(Kind kind) {
    return places.getOrDefault(kind, Set.of());
  }
}
