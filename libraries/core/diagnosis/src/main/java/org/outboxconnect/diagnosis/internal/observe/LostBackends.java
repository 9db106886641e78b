package org.outboxconnect.diagnosis.internal.observe;

import java.sql.SQLException;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks the PostgreSQL backends that the monitor's broken connections may have left running, which
 * are called <em>lost</em> backends here. A hung backend outlives its connection, and a backend
 * that a network failure has cut off stays for hours. Without this tracking, each poll could leave
 * another backend behind. Not thread-safe.
 */
final class LostBackends {

  /**
   * The FROM and WHERE clauses that select one lost backend. They also compare the start time, the
   * role and the application name, so that they match only the monitor's own backend. The pid alone
   * is not enough, because a pid can be reused, and a connection pooler can give a backend to
   * another client.
   */
  private static final String THIS_ONE =
      """
       FROM pg_catalog.pg_stat_activity
      WHERE pid = ? AND extract(epoch FROM backend_start)::text = ?
        AND pid <> pg_catalog.pg_backend_pid() AND usename = session_user
        AND application_name = pg_catalog.current_setting('application_name')
      """;

  private static final String FIND = "SELECT pid" + THIS_ONE;

  /**
   * Terminates the backend and waits up to half a second for it to exit. If the operating system
   * has suspended the process, it exits only once it is resumed.
   */
  private static final String END =
      "SELECT pg_catalog.pg_terminate_backend(pid, 500) AS ended" + THIS_ONE;

  private final Set<Backend> lost = new LinkedHashSet<>();

  /**
   * The server process of a session.
   *
   * @param pid its process ID
   * @param start its start time, which distinguishes it from a later process with that pid
   */
  record Backend(int pid, String start) {}

  void add(Backend backend) {
    lost.add(backend);
  }

  /**
   * Terminates the lost backends, and stops tracking those that have exited. If a backend is still
   * running afterwards, returns a message about that backend.
   */
  Optional<String> hanging(Session session) throws SQLException {
    for (Iterator<Backend> backends = lost.iterator(); backends.hasNext(); ) {
      Backend backend = backends.next();
      if (remains(session, backend)) {
        return Optional.of(
            "backend [%d] of an earlier poll is hanging. [Hint: check whether that process is stopped or blocked on disk I/O; polling resumes when it exits]"
                .formatted(backend.pid()));
      }
      backends.remove();
    }
    return Optional.empty();
  }

  private static boolean remains(Session session, Backend backend) throws SQLException {
    return !session.list(END, row -> row.flag("ended"), backend.pid(), backend.start()).isEmpty()
        && !session.list(FIND, row -> row.number("pid"), backend.pid(), backend.start()).isEmpty();
  }
}
