package org.outboxconnect.monitor.internal.command;

import org.outboxconnect.diagnosis.internal.rules.Verdict;
import org.outboxconnect.diagnosis.internal.status.Finding;

/**
 * The states that the {@code check} command reports, each with the exit code that Nagios expects
 * for it. They are declared in ascending order of precedence: if several states apply, the command
 * reports the one that is declared last.
 */
enum CheckState {
  OK(0),
  UNKNOWN(3),
  WARNING(1),
  CRITICAL(2);

  private final int exitCode;

  CheckState(int exitCode) {
    this.exitCode = exitCode;
  }

  int exitCode() {
    return exitCode;
  }

  static CheckState of(Finding finding) {
    return finding.kind().isUnknown()
        ? UNKNOWN
        : switch (finding.severity()) {
          case OK, INFO -> finding.name().equals(Verdict.UNKNOWN.label()) ? UNKNOWN : OK;
          case WARNING -> WARNING;
          case CRITICAL -> CRITICAL;
        };
  }
}
