package org.outboxconnect.monitor.internal.alert;

import java.time.Instant;
import java.util.List;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.status.Finding;

/**
 * The findings of one poll of a server.
 *
 * @param at the time of the poll
 * @param server the server's name
 * @param polled whether the poll succeeded; a failed poll has only findings about the server itself
 * @param findings the problems that the poll found, most severe first
 */
record PollResult(Instant at, String server, boolean polled, List<Finding> findings) {

  PollResult {
    findings = List.copyOf(findings);
  }

  /**
   * Whether this poll was able to examine the subject of the given alert, such as a slot or a
   * connector. If it was, and the poll has no finding for the alert, the problem is gone. If it was
   * not, a missing finding says nothing about the problem.
   */
  boolean covers(AlertKey key) {
    return key.subject().server().equals(server)
        && (polled || key.kind() == Condition.SERVER_UNREACHABLE)
        && findings.stream().noneMatch(finding -> hides(finding, key));
  }

  private static boolean hides(Finding finding, AlertKey key) {
    boolean unreadable =
        finding.kind() == Condition.CONNECT_UNREACHABLE
            || (finding.kind().isUnknown() && finding.severity() != Severity.INFO);
    return unreadable && finding.subject().equals(key.subject());
  }
}
