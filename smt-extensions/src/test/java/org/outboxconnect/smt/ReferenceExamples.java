package org.outboxconnect.smt;

import static org.assertj.core.api.Assertions.catchThrowable;
import static org.outboxconnect.smt.OutboxRecordBuilder.anOutboxInsert;

import java.util.HashMap;
import java.util.Map;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.source.SourceRecord;
import org.outboxconnect.testing.ReferencePage;

/** The examples of the reference pages. The output that they show comes from running the SMT. */
final class ReferenceExamples {

  static final String RECORD =
      """
      Add these keys to the preset `outbox-cdc.json`:

      ```properties
      transforms=guard,headers,outbox,record
      transforms.record.type=org.outboxconnect.smt.OutboxRecord
      transforms.guard.explicit.topics=orders,payments-.*
      key.converter=org.outboxconnect.connect.OutboxConverter
      ```
      """;

  static final String PREDICATE =
      """
      These keys of [`outbox-cdc.json`](../../connector-configs/outbox-cdc.json) let heartbeats bypass the SMTs `headers` and `outbox`:

      ```properties
      predicates=isOutboxInsert
      predicates.isOutboxInsert.type=org.outboxconnect.smt.IsOutboxInsert
      transforms.headers.predicate=isOutboxInsert
      transforms.outbox.predicate=isOutboxInsert
      ```
      """;

  private static final String GUARD =
      """
      To allow only two aggregate types, give [the connector](OutboxCdcSource.md#example) these keys:

      ```properties
      transforms=guard,headers,outbox
      transforms.guard.type=org.outboxconnect.smt.OutboxGuard
      transforms.guard.aggregate.types=order,payment
      transforms.guard.on.violation=fail
      ```

      An event of type `%s` then fails the task instead of creating a topic:

      ```text
      %s
      ```
      """;

  private static final String HEADERS =
      """
      To send every header except `debug`, give [the connector](OutboxCdcSource.md#example) these keys:

      ```properties
      transforms=guard,headers,outbox
      transforms.guard.headers.exclude=debug
      transforms.headers.type=org.outboxconnect.smt.OutboxHeaders
      transforms.headers.predicate=isOutboxInsert
      transforms.headers.headers.exclude=debug
      ```

      For an event whose column `headers` is `%s`, the SMT adds:

      ```text
      %s```
      """;

  private ReferenceExamples() {}

  static String guard() {
    String type = "orders";
    SourceRecord event = anOutboxInsert().with("aggregate_type", type).build();
    try (OutboxGuard<SourceRecord> guard = new OutboxGuard<>()) {
      guard.configure(settings(GUARD, OutboxGuard.class));
      return GUARD.formatted(type, catchThrowable(() -> guard.apply(event)).getMessage());
    }
  }

  static String headers() {
    String column = "{\"tenant\": \"eu-1\", \"schemaVersion\": 2, \"debug\": true}";
    StringBuilder added = new StringBuilder();
    try (OutboxHeaders<SourceRecord> smt = new OutboxHeaders<>()) {
      smt.configure(settings(HEADERS, OutboxHeaders.class));
      for (Header header : smt.apply(anOutboxInsert().with("headers", column).build()).headers()) {
        added.append(header.key()).append(": ").append(header.value()).append('\n');
      }
    }
    return HEADERS.formatted(column, added);
  }

  /** What Connect passes to the plugin, which the example must name. */
  static Map<String, String> settings(String example, Class<?> plugin) {
    Map<String, String> connector = ReferencePage.propertiesIn(example);
    String prefix =
        connector.entrySet().stream()
            .filter(entry -> entry.getValue().equals(plugin.getName()))
            .map(entry -> entry.getKey().replaceFirst("type$", ""))
            .findFirst()
            .orElseThrow();
    Map<String, String> settings = new HashMap<>();
    connector.forEach((key, value) -> {
      if (key.startsWith(prefix)) {
        settings.put(key.substring(prefix.length()), value);
      }
    });
    settings.remove("type");
    settings.remove("predicate");
    return settings;
  }
}
