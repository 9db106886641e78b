package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.CapturedLog;

/** Records whose event ID is missing or shared. */
@Tag("ci")
class IdentityIT {
  @RegisterExtension static final ConsumerStack stack = new ConsumerStack();
  @RegisterExtension final CapturedLog log = new CapturedLog();
  @AutoClose private final Scene scene = new Scene(stack, 1);

  @Test
  @SuppressWarnings("try")
  void should_redrive_records_without_ids_and_the_events_behind_them() throws Exception {
    for (int i = 0; i < 15; i++) {
      scene.send(
          0, "k" + i % 5, "" + i, i < 5 ? Map.of() : Map.of("id", UUID.randomUUID().toString()));
    }
    scene.flush();
    try (var _ = scene.start(scene.builder())) {
      scene.awaitCommitted(15);
    }
    assertThat(scene.effects()).isEmpty();
    assertThat(scene.parked().get(0)).contains("identifyBy(EVENT_ID_OR_POSITION)");

    InboxConsumer.Builder byPosition = scene.builder().identifyBy(IdentifyBy.EVENT_ID_OR_POSITION);
    assertThat(DeadLetters.redrive(byPosition).applied()).isEqualTo(15);
    assertThat(scene.effectsOf("k0")).containsExactly("0", "5", "10");

    scene.resetOffset(0);
    scene.start(byPosition);
    scene.awaitCommitted(15);
    assertThat(scene.effects()).hasSize(15);
    assertThat(scene.parked()).isEmpty();
  }

  @Test
  void should_apply_all_records_that_share_an_id_with_an_id_function() {
    sendOrderLinesTwice();

    scene.start(scene.builder().idFunction(message -> message.id() + " " + message.value()));
    scene.awaitCommitted(24);

    assertThat(scene.effects()).hasSize(12).doesNotHaveDuplicates();
    assertThat(log.lines()).noneMatch(line -> line.contains("other content"));
  }

  @Test
  void should_warn_when_an_id_returns_with_other_content() {
    sendOrderLinesTwice();

    scene.start(scene.builder());
    scene.awaitCommitted(24);

    assertThat(scene.effects()).hasSize(4);
    assertThat(log.lines())
        .filteredOn(line -> line.contains("other content"))
        .singleElement()
        .asString()
        .contains("idFunction");
  }

  private void sendOrderLinesTwice() {
    for (int order = 0; order < 4; order++) {
      UUID id = UUID.randomUUID();
      for (int line : List.of(1, 2, 3, 1, 2, 3)) {
        scene.send(id, "order" + order, order + "/" + line);
      }
    }
    scene.flush();
  }
}
