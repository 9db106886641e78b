package org.outboxconnect.monitor.internal.command;

import java.time.temporal.ChronoUnit;
import java.util.logging.ConsoleHandler;
import java.util.logging.Formatter;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Causes;
import org.outboxconnect.diagnosis.internal.watch.DriverLog;

/**
 * Formats each log record as one line for stderr, even if the record's text contains line breaks or
 * other control characters.
 */
final class LogLine extends Formatter {

  private static final int MAX_CAUSES = 5;

  /** Sends the log of the whole JVM to stderr, for the level INFO and above. */
  static void toStandardError() {
    silence();
    ConsoleHandler handler = new ConsoleHandler();
    handler.setFormatter(new LogLine());
    Logger root = Logger.getLogger("");
    root.addHandler(handler);
    root.setLevel(Level.INFO);
  }

  /** Disables logging for the whole JVM. */
  static void silence() {
    LogManager.getLogManager().reset();
    DriverLog.silence();
  }

  @Override
  public String format(LogRecord event) {
    String text =
        formatMessage(event) + (event.getThrown() == null ? "" : causes(event.getThrown()));
    return "%s %s %s: %s%n"
        .formatted(
            event.getInstant().truncatedTo(ChronoUnit.MILLIS),
            level(event.getLevel()),
            shortName(event.getLoggerName()),
            text.replaceAll("\\s*\\R\\s*", " / ").replaceAll("\\p{Cc}", "?"));
  }

  private static String level(Level level) {
    if (level.intValue() >= Level.SEVERE.intValue()) {
      return "ERROR";
    }
    if (level.intValue() >= Level.WARNING.intValue()) {
      return "WARN";
    }
    return level.intValue() >= Level.INFO.intValue() ? "INFO" : "DEBUG";
  }

  private static String shortName(@Nullable String logger) {
    return logger == null ? "monitor" : logger.substring(logger.lastIndexOf('.') + 1);
  }

  /**
   * Lists an exception and its causes, each with only its top stack frame. That frame is enough to
   * find where the exception was thrown.
   */
  private static String causes(Throwable thrown) {
    StringBuilder text = new StringBuilder();
    for (Throwable cause : Causes.of(thrown).limit(MAX_CAUSES).toList()) {
      text.append(text.isEmpty() ? ": " : ", caused by ").append(cause);
      if (cause.getStackTrace().length > 0) {
        text.append(" at ").append(cause.getStackTrace()[0]);
      }
    }
    return text.toString();
  }
}
