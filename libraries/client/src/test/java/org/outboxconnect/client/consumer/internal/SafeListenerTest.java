package org.outboxconnect.client.consumer.internal;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.Test;
import org.outboxconnect.client.consumer.InboxListener;

class SafeListenerTest {

  // Held here: the log manager would let it go.
  private static final Logger LOG = Logger.getLogger(SafeListener.class.getName());

  @Test
  void should_keep_exceptions_away_and_log_the_first_without_its_words() {
    List<String> lines = new CopyOnWriteArrayList<>();
    Handler capture = capture(lines);
    LOG.addHandler(capture);
    LOG.setUseParentHandlers(false);
    try {
      SafeListener<InboxListener> listener =
          new SafeListener<>(
              new InboxListener() {
                @Override
                public void partitionsAssigned(int partitions) {
                  throw new IllegalStateException("secret " + partitions);
                }
              });
      listener.call(target -> target.partitionsAssigned(1));
      listener.call(target -> target.partitionsAssigned(2));
    } finally {
      LOG.removeHandler(capture);
      LOG.setUseParentHandlers(true);
    }

    assertThat(lines).hasSize(1);
    assertThat(lines.get(0))
        .contains("java.lang.IllegalStateException at ", "SafeListenerTest")
        .doesNotContain("secret");
  }

  @Test
  void should_describe_a_failure_by_type_and_state_and_by_its_place_in_the_service() {
    Throwable wrapped = new IllegalStateException("secret", new SQLException("secret", "23505"));

    assertThat(Failures.describe(wrapped))
        .isEqualTo("java.lang.IllegalStateException (SQLSTATE 23505)");
    assertThat(Failures.locate(wrapped))
        .startsWith(
            "java.lang.IllegalStateException (SQLSTATE 23505), caused by java.sql.SQLException at "
                + SafeListenerTest.class.getName())
        .doesNotContain("secret");
  }

  private static Handler capture(List<String> lines) {
    return new Handler() {
      @Override
      public void publish(LogRecord line) {
        lines.add(new SimpleFormatter().formatMessage(line));
      }

      @Override
      public void flush() {}

      @Override
      public void close() {}
    };
  }
}
