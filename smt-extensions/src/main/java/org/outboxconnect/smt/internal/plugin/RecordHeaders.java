package org.outboxconnect.smt.internal.plugin;

import java.util.function.ToLongBiFunction;
import org.apache.kafka.connect.header.ConnectHeaders;
import org.apache.kafka.connect.header.Header;
import org.apache.kafka.connect.header.Headers;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.records.internal.header.HeaderSet;
import org.outboxconnect.records.internal.header.PriorHeaders;

/**
 * Adapts the headers of a Connect record to {@link PriorHeaders}, so that code that does not depend
 * on Connect can read them.
 */
public record RecordHeaders(Headers headers) implements PriorHeaders {

  @Override
  public @Nullable Object last(String name) {
    Header header = headers.lastWithName(name);
    return header == null ? null : header.value();
  }

  @Override
  public long sum(ToLongBiFunction<String, @Nullable Object> measure) {
    long sum = 0;
    if (!headers.isEmpty()) {
      for (Header header : headers) {
        sum += measure.applyAsLong(header.key(), header.value());
      }
    }
    return sum;
  }

  /**
   * Returns a copy of the record's headers, with the headers in {@code set} added. The copy omits
   * the existing headers that the set replaces, such as a header with the same name. If the
   * replaced headers were kept, a header would have two values when {@code OutboxHeaders} is
   * applied to a record again.
   */
  public Headers with(HeaderSet set) {
    return addTo(new ConnectHeaders(), set);
  }

  /** Adds what {@link #with} would return to other headers, and returns those. */
  public Headers addTo(Headers result, HeaderSet set) {
    for (Header header : headers) {
      if (!set.replaces(header.key())) {
        result.add(header);
      }
    }
    set.forEach(result::addString);
    return result;
  }
}
