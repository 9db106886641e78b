package org.outboxconnect.records.internal.header;

import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;

/**
 * The headers that a Connect record already has before the headers from its outbox row are added.
 */
public interface PriorHeaders {

  /** An empty set of headers. A row that a polling relay has read has no prior headers. */
  PriorHeaders NONE =
      new PriorHeaders() {
        @Override
        public @Nullable Object last(String name) {
          return null;
        }

        @Override
        public long sum(ToLongBiFunction<String, @Nullable Object> measure) {
          return 0;
        }
      };

  /** The value of the last header with this name. */
  @Nullable Object last(String name);

  /** Applies the function to each header's name and value, and returns the sum of the results. */
  long sum(ToLongBiFunction<String, @Nullable Object> measure);
}
