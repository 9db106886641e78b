package org.outboxconnect.diagnosis.internal.observe;

import java.sql.SQLException;
import java.util.Set;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.Reading.Reason;

/** Classifies the SQLSTATEs with which the monitor's queries (its probes) fail. */
final class SqlState {

  static final String INSUFFICIENT_PRIVILEGE = "42501";
  static final String NOT_IN_PREREQUISITE_STATE = "55000";
  static final String UNDEFINED_TABLE = "42P01";
  private static final String UNDEFINED_FUNCTION = "42883";

  /** The SQLSTATEs of {@code statement_timeout} and {@code lock_timeout}. */
  private static final Set<String> TIMEOUTS = Set.of("57014", "55P03");

  private static final String NONE = "no SQLSTATE";

  private SqlState() {}

  static <T> Reading<T> reading(SQLException failure, String privilege) {
    String state = of(failure);
    if (state.equals(INSUFFICIENT_PRIVILEGE)) {
      return Reading.unknown(Reason.MISSING_PRIVILEGE, privilege);
    }
    if (state.equals(UNDEFINED_FUNCTION)) {
      return Reading.unknown(Reason.NOT_ON_THIS_VERSION, describe(failure));
    }
    return reading(failure);
  }

  /**
   * Converts a failure outside a probe, such as a failed login, to a {@link Reading} that has no
   * value and states the reason.
   */
  static <T> Reading<T> reading(SQLException failure) {
    boolean late = TIMEOUTS.contains(of(failure)) || DriverFailures.isTimeout(failure);
    return Reading.unknown(late ? Reason.TIMED_OUT : Reason.FAILED, describe(failure));
  }

  private static String describe(SQLException failure) {
    return "%s: %s%s"
        .formatted(
            of(failure),
            withoutUrl(String.valueOf(failure.getMessage())),
            DriverFailures.suffix(failure));
  }

  /**
   * Returns a fixed text instead of a message that contains a JDBC URL, so that no secret is
   * revealed. If the driver cannot use a URL, its error message quotes the whole URL, including any
   * secrets in it.
   */
  static String withoutUrl(String text) {
    return text.contains("jdbc:") ? "the driver cannot use the URL" : text;
  }

  private static String of(SQLException failure) {
    String state = failure.getSQLState();
    return state == null ? NONE : state;
  }
}
