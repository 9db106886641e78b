package org.outboxconnect.client.consumer.internal.processing.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class TransactionSizeTest {

  private final TransactionSize size = new TransactionSize();

  @Test
  void should_grow_from_one_record_until_the_calls_take_100_ms() {
    assertThat(sizes(6, Duration.ofMillis(1))).containsExactly(1, 4, 16, 64, 100, 100);
  }

  @Test
  void should_shrink_at_once_when_the_handler_becomes_slow() {
    sizes(6, Duration.ofMillis(1));

    assertThat(sizes(3, Duration.ofMillis(50))).containsExactly(100, 2, 2);
    assertThat(sizes(3, Duration.ofSeconds(5))).containsExactly(2, 1, 1);
  }

  @Test
  void should_grow_over_duplicates_and_refuse_the_first_large_group_of_new_records() {
    sizes(3, Duration.ofMillis(50));
    for (int i = 0; i < 4; i++) {
      size.committed(size.records(), 0, Duration.ZERO);
    }
    assertThat(size.records()).isEqualTo(512);

    assertThat(size.allows(512, 512)).isFalse();
    assertThat(size.records()).isEqualTo(2);
    assertThat(size.allows(2, 2)).isTrue();
  }

  private List<Integer> sizes(int transactions, Duration perCall) {
    List<Integer> sizes = new ArrayList<>();
    for (int i = 0; i < transactions; i++) {
      int records = size.records();
      sizes.add(records);
      assertThat(size.allows(records, records)).isTrue();
      size.committed(records, records, perCall.multipliedBy(records));
    }
    return sizes;
  }
}
