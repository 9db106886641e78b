package org.outboxconnect.records.internal.header;

import java.util.function.ToLongBiFunction;
import org.jspecify.annotations.Nullable;

/** The headers that a record has before those of its row are added. */
public interface PriorHeaders {

  /** No headers, as for a polled row. */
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

  /** Adds up a function of each name and value. */
  long sum(ToLongBiFunction<String, @Nullable Object> measure);
}
