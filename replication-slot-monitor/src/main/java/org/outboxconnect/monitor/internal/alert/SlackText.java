package org.outboxconnect.monitor.internal.alert;

import java.time.temporal.ChronoUnit;
import org.outboxconnect.diagnosis.internal.status.Finding;

/**
 * Formats an alert as a few lines of text for Slack. It escapes the characters {@code &}, {@code <}
 * and {@code >}, which Slack treats as control characters.
 */
final class SlackText {

  private SlackText() {}

  static String of(AlertMessage message, String runbook) {
    Finding finding = message.finding();
    StringBuilder text = new StringBuilder(headline(message));
    if (message.isFiring()) {
      text.append('\n').append(escape(finding.cause()));
      finding.actions().forEach(action -> text.append("\n• ").append(escape(action)));
      text.append("\nRunbook: ").append(escape(runbook));
    }
    return text.toString();
  }

  private static String headline(AlertMessage message) {
    Finding finding = message.finding();
    String what = "%s: %s".formatted(escape(message.subject()), finding.kind().label());
    String since = "since " + message.since().truncatedTo(ChronoUnit.SECONDS);
    return switch (message.reason()) {
      case NEW -> "[%s] %s".formatted(finding.severity(), what);
      case ESCALATED -> "[%s] %s, escalated, %s".formatted(finding.severity(), what, since);
      case CHANGED -> "[%s] %s, changed, %s".formatted(finding.severity(), what, since);
      case REPEATED -> "[%s] %s, still firing, %s".formatted(finding.severity(), what, since);
      case RESOLVED -> "[RESOLVED] %s, %s".formatted(what, since);
    };
  }

  /**
   * Escapes Slack's control characters. The ampersand is replaced first, so that the ampersands in
   * the other two escape sequences are not escaped again. A line break becomes a space, so that a
   * name with a line break cannot add what looks like another line of the alert.
   */
  static String escape(String text) {
    return text.replace("&", "&amp;")
        .replace("<", "&lt;")
        .replace(">", "&gt;")
        .replaceAll("\\R", " ");
  }
}
