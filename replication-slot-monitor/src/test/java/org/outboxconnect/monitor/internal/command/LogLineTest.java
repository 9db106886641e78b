package org.outboxconnect.monitor.internal.command;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Instant;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;

class LogLineTest {

  @Test
  void should_be_one_line_whatever_the_text_holds() {
    LogRecord event = event(Level.WARNING, "Server [{0}] said:\n  FATAL: \u001b[31mgone\r\n");
    event.setParameters(new Object[] {"orders"});

    assertThat(new LogLine().format(event))
        .isEqualTo(
            "2026-11-30T00:00:00.123Z WARN ServerLoop: Server [orders] said: / FATAL: ?[31mgone / "
                + System.lineSeparator());
  }

  @Test
  void should_name_every_cause_and_where_it_was_thrown() {
    LogRecord event = event(Level.SEVERE, "A poll failed");
    event.setThrown(new IllegalStateException("outer", new IllegalArgumentException("inner")));

    assertThat(new LogLine().format(event))
        .contains(" ERROR ServerLoop: A poll failed: java.lang.IllegalStateException: outer at ")
        .contains(", caused by java.lang.IllegalArgumentException: inner at ")
        .hasLineCount(1);
  }

  @Test
  void should_have_nothing_of_the_driver_which_quotes_the_url() throws IOException {
    Logger driver = Logger.getLogger("org.postgresql.util.PGPropertyUtil");
    try {
      LogManager.getLogManager().readConfiguration();
      assertThat(driver.isLoggable(Level.SEVERE)).isTrue();
      LogLine.toStandardError();
      assertThat(driver.isLoggable(Level.SEVERE)).isFalse();
      assertThat(Logger.getLogger("org.outboxconnect").isLoggable(Level.INFO)).isTrue();
    } finally {
      LogManager.getLogManager().readConfiguration();
    }
  }

  private static LogRecord event(Level level, String text) {
    LogRecord event = new LogRecord(level, text);
    event.setLoggerName("org.outboxconnect.monitor.internal.run.ServerLoop");
    event.setInstant(Instant.parse("2026-11-30T00:00:00.123456Z"));
    return event;
  }
}
