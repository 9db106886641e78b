package org.outboxconnect.connect;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Parked events and those that wait between them, in every arrangement. */
@Tag("ci")
class ReleaseOrderIT {

  private static final int QUIET = 5;
  private static final int EVENTS = 4;

  /** Aggregate n has the digits of n to base 3 as its events; all but good ones are too large. */
  private static final String EVERY_ARRANGEMENT =
      """
      INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, headers)
      SELECT gen_random_uuid(), 'Order', n, fate, to_jsonb(step),
        jsonb_build_object('ballast', repeat('x', CASE fate WHEN 'good' THEN 1 ELSE 5000 END))
      FROM generate_series(0, (3 ^ %1$d)::integer - 1) AS n, generate_series(0, %1$d - 1) AS step,
        LATERAL (SELECT (ARRAY['good', 'released', 'discarded'])[1 + n / (3 ^ step)::integer %% 3]) AS its (fate)
      ORDER BY n, step
      """
          .formatted(EVENTS);

  @Test
  void should_keep_the_order_when_some_are_released_and_others_discarded() throws Exception {
    try (PollingDatabase database = new PollingDatabase()) {
      database.run(EVERY_ARRANGEMENT);
      List<String> expected =
          database.texts(
              "SELECT aggregate_id || ' ' || payload FROM outbox WHERE event_type <> 'discarded' ORDER BY position");
      List<SourceRecord> sent = new ArrayList<>(relayUnderTheLimit(database));

      try (DrivenTask task = new DrivenTask(database.settings())) {
        assertThat(task.rest(QUIET)).isEmpty();
        database.run(
            "SELECT outbox_discard(ARRAY(SELECT id FROM outbox WHERE event_type = 'discarded'))",
            "SELECT outbox_release()");
        while (sent.size() < expected.size()) {
          List<SourceRecord> next = task.await(1);
          task.acknowledge(next);
          sent.addAll(next);
        }
      }

      sent.sort(Comparator.comparing(record -> Integer.valueOf((String) record.key()))); // stable
      assertThat(sent).map(record -> record.key() + " " + record.value()).isEqualTo(expected);
    }
  }

  private static List<SourceRecord> relayUnderTheLimit(PollingDatabase database) throws Exception {
    Map<String, String> settings = database.settings();
    settings.put("payload.max.bytes", "4096");
    try (DrivenTask task = new DrivenTask(settings)) {
      List<SourceRecord> good = task.rest(QUIET);
      task.acknowledge(good);
      return good;
    }
  }
}
