package org.outboxconnect.operations.internal.audit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Set;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.junit.jupiter.api.Test;
import org.outboxconnect.records.internal.header.HeaderSelection;

class ChecksumsTest {

  private final Checksums checksums =
      new Checksums(new HeaderSelection(Set.of(), Set.of(), false, ""));

  /** The names are so short that together they stay below the limit on their characters. */
  @Test
  void should_count_the_rows_that_it_cannot_compare_if_each_has_another_header_name() {
    int rows = 40_000;
    int changesFound = 0;
    for (int i = 0; i < rows; i++) {
      String name = Integer.toString(i, Character.MAX_RADIX);
      Rows.Content content = checksums.ofRow(producerRecordWithHeader(name), null);

      assertThat(checksums.match(content, header(name, "a"))).isTrue();
      if (!checksums.match(content, header(name, "changed"))) {
        changesFound++;
      }
    }

    assertThat(changesFound).isEqualTo(Short.MAX_VALUE);
    assertThat(checksums.uncompared()).isEqualTo(rows - changesFound);
  }

  @Test
  void should_count_a_row_whose_headers_are_invalid() {
    Rows.Content content = checksums.ofRow(row("{}", "{\"eventType\": \"reserved\"}"), null);

    assertThat(checksums.match(content, header("any", "value"))).isTrue();
    assertThat(checksums.uncompared()).isOne();
  }

  private static Headers header(String name, String value) {
    return new RecordHeaders().add(name, value.getBytes(UTF_8));
  }

  /** Returns the row of a producer's record whose only header has this name and the value "a". */
  private static Row producerRecordWithHeader(String name) {
    String envelope =
        """
        {"topic": "orders", "value": null, "timestamp": 1, "headers": [["%s", "YQ=="]]}\
        """
            .formatted(name);
    return row(envelope, "{\"__connect.outbox.payload\": \"bytes\"}");
  }

  private static Row row(String payload, String headers) {
    byte[] no = {0};
    List<byte[]> fields =
        List.of(
            new byte[16],
            new byte[Long.BYTES],
            new byte[Double.BYTES],
            "__topic.orders".getBytes(UTF_8),
            "o-42".getBytes(UTF_8),
            "OrderPlaced".getBytes(UTF_8),
            payload.getBytes(UTF_8),
            headers.getBytes(UTF_8),
            no,
            no,
            no);
    ByteBuffer row = ByteBuffer.allocate(512);
    fields.forEach(field -> row.putInt(field.length).put(field));
    return new Row(row.flip());
  }
}
