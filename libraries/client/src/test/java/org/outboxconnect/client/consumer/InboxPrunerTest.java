package org.outboxconnect.client.consumer;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.postgresql.ds.PGSimpleDataSource;

class InboxPrunerTest {

  @Test
  void should_refuse_to_be_built_without_what_it_needs() {
    InboxPruner.Builder builder = InboxPruner.builder();

    assertThatIllegalStateException()
        .isThrownBy(builder::build)
        .withMessageContaining("is missing dataSource");
    builder.dataSource(new PGSimpleDataSource());
    assertThatIllegalStateException()
        .isThrownBy(builder::build)
        .withMessageContaining("is missing keep");
    builder.keep(Duration.ofDays(30));
    assertThatIllegalStateException()
        .isThrownBy(builder::build)
        .withMessageContaining("is missing kafka");
    builder.kafka(Map.of("bootstrap.servers", "127.0.0.1:9092"));
    assertThatIllegalStateException()
        .isThrownBy(builder::build)
        .withMessageContaining("is missing source");
  }

  @Test
  void should_refuse_numbers_that_make_no_sense() {
    InboxPruner.Builder builder = InboxPruner.builder();
    Duration negative = Duration.ofSeconds(-1);

    assertThatThrownBy(() -> builder.keep(negative)).hasMessageStartingWith("keep is PT-1S");
    assertThatThrownBy(() -> builder.margin(negative)).hasMessageStartingWith("margin is PT-1S");
    assertThatThrownBy(() -> builder.pause(negative)).hasMessageStartingWith("pause is PT-1S");
    assertThatThrownBy(() -> builder.batch(0)).hasMessageStartingWith("batch is 0");
  }
}
