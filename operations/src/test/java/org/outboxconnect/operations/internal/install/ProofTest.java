package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.outboxconnect.operations.internal.render.Presets;
import org.outboxconnect.operations.internal.render.Relay;

class ProofTest {

  @ParameterizedTest
  @CsvSource({
    "POLLING, topic.pattern, events",
    "POLLING, aggregate.types, order",
    "CDC, transforms.guard.aggregate.types, order",
    "CDC, transforms.outbox.route.topic.replacement, events",
    "CDC, transforms.outbox.route.by.field, event_type",
    "CDC, transforms, 'guard,headers,outbox,rename'"
  })
  void should_write_no_test_event_that_could_disturb_others(Relay relay, String key, String value) {
    Map<String, String> config = Presets.of(relay, List.of());
    assertThat(Proof.topic(config)).contains("outboxctl-test.events");

    config.put(key, value);

    assertThat(Proof.topic(config)).isEmpty();
  }
}
