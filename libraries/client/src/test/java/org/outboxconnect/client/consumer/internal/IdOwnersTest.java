package org.outboxconnect.client.consumer.internal;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.client.consumer.internal.IdOwners.ONLY_DATABASE;

import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.consumer.IdentifyBy;

class IdOwnersTest {

  private final IdOwners owners = new IdOwners();
  private final UUID id = UUID.randomUUID();

  @Test
  void should_keep_the_type_of_its_own_dead_letter_when_it_loads_the_stored_ones() {
    owners.claimForDeadLetter(keyless("Placed"));

    owners.load(List.of(new IdOwners.StoredDeadLetter(id, null)));

    assertThat(owners.claimNew(keyless("Paid"), ONLY_DATABASE)).isFalse();
    assertThat(owners.claimNew(keyless("Placed"), ONLY_DATABASE)).isTrue();
  }

  @Test
  void should_know_of_a_reuse_without_giving_it_the_id() {
    owners.noteReuse(keyless("Paid"));

    assertThat(owners.hasDeadLetter(keyless("Paid"))).isTrue();
    assertThat(owners.claimNew(keyless("Placed"), ONLY_DATABASE)).isTrue();
  }

  private Received.WithMessage keyless(String type) {
    ConsumerRecord<byte[], byte[]> raw = new ConsumerRecord<>("t", 0, 0, null, new byte[1]);
    raw.headers().add("id", id.toString().getBytes(UTF_8)).add("eventType", type.getBytes(UTF_8));
    return (Received.WithMessage)
        new RecordReader(Map.of(), IdentifyBy.EVENT_ID, message -> null, Inbox.forConsumer("c"))
            .read(raw);
  }
}
