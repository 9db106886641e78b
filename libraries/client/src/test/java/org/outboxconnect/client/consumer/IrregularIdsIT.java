package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.outboxconnect.client.internal.RecordIds;

/** Foreign IDs that resemble a UUID, and of which {@code UUID.fromString} drops digits. */
@Tag("extended")
class IrregularIdsIT {

  private static final String EARLY = "20270104-093000-0001-0002-0000000042";
  private static final String LATE = "20270104-103000-0001-0002-0000000042";
  private static final String OTHER = "20270105-103000-0001-0002-0000000043";

  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();

  @AutoClose private final Scene scene = new Scene(stack, 1);

  @ParameterizedTest
  @EnumSource(IdentifyBy.class)
  void should_apply_each_of_two_similar_ids_once(IdentifyBy identifyBy) {
    send(EARLY, LATE, EARLY);

    scene.start(scene.builder().identifyBy(identifyBy));
    scene.awaitCommitted(3);

    assertThat(scene.effects()).containsExactly(EARLY, LATE);
  }

  @Test
  void should_skip_a_redelivery_of_what_an_earlier_release_has_applied() throws SQLException {
    stack.execute(
        "INSERT INTO inbox (consumer, message_id) VALUES ('%s', '%s')"
            .formatted(scene.name(), UUID.fromString(EARLY)));
    send(EARLY, OTHER);

    scene.start(scene.builder());
    scene.awaitCommitted(2);

    assertThat(scene.effects()).containsExactly(OTHER);
    assertThat(stack.query("SELECT message_id FROM inbox"))
        .doesNotContain(UUID.fromString(OTHER).toString());
  }

  @Test
  void should_skip_such_a_redelivery_when_a_function_derives_the_identity() throws SQLException {
    UUID former = RecordIds.ofKey(scene.topic(), UUID.fromString(EARLY) + " key");
    stack.execute(
        "INSERT INTO inbox (consumer, message_id) VALUES ('%s', '%s')"
            .formatted(scene.name(), former));
    send(EARLY, OTHER);

    scene.start(scene.builder().idFunction(message -> message.id() + " " + message.key()));
    scene.awaitCommitted(2);

    assertThat(scene.effects()).containsExactly(OTHER);
  }

  private void send(String... ids) {
    for (String id : ids) {
      scene.send(0, "key", id, Map.of("eventId", id));
    }
    scene.flush();
  }
}
