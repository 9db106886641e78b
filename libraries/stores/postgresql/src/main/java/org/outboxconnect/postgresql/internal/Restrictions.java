package org.outboxconnect.postgresql.internal;

import java.sql.SQLException;
import java.util.Optional;
import java.util.regex.Pattern;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/**
 * Recognizes the failures that a DBA's restrictions cause, for both the CDC and the polling relay.
 * The restrictions are row-level security, event triggers and revoked privileges. This class
 * matches the names of server routines and database objects in the error instead of the error's
 * wording, because the server can translate its messages into other languages.
 */
public final class Restrictions {

  private static final Pattern SYSTEM_OBJECT = Pattern.compile("\\bpg_[a-z_]+");

  private Restrictions() {}

  /** Returns what to do about the failure, if such a restriction is its cause. */
  public static Optional<String> remedy(SQLException failure) {
    ServerErrorMessage server =
        failure instanceof PSQLException sent ? sent.getServerErrorMessage() : null;
    if (server == null) {
      return Optional.empty();
    }
    boolean isDenied = "42501".equals(failure.getSQLState());
    boolean isRaised = "exec_stmt_raise".equals(server.getRoutine());
    String context = String.valueOf(server.getWhere());
    if ("check_enable_rls".equals(server.getRoutine())) {
      return Optional.of(
          "row-level security is enabled on that table, perhaps by an event trigger. Run outboxctl doctor, which prints the statements that disable it, or give the login role BYPASSRLS");
    } else if ((isDenied || isRaised) && context.contains("CREATE OR REPLACE FUNCTION")) {
      return Optional.of(
          "the relay has to regenerate the write functions, and an event trigger or a missing privilege prevents that. Exempt the relay's login from the trigger until it has started; or declare its settings as the owner, with outbox_set_relay, outbox_allow_binary and outbox_allow_topics");
    } else if (isDenied && SYSTEM_OBJECT.matcher(String.valueOf(server.getMessage())).find()) {
      return Optional.of(
          "a privilege on a system view or function was revoked from PUBLIC. Run outboxctl doctor, which prints the grants");
    }
    return Optional.empty();
  }
}
