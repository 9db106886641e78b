package org.outboxconnect.scan.internal;

import java.util.ArrayList;
import java.util.List;

/** A method or function, reduced to its calls. Compared by identity. */
final class Routine {

  /** When a call runs. */
  enum Scope {
    PLAIN,
    TRANSACTION,
    AFTER_COMMIT,
    /** A synchronous listener of in-process events, which runs in their publisher's transaction. */
    LISTENER
  }

  /**
   * One call.
   *
   * @param receiver the last name before the dot; empty without a receiver
   * @param type the declared type of the receiver; empty if it is unknown
   * @param command whether it is made for its effect on an object that may be stored: its result is
   *     unused, and the routine did not create the receiver
   */
  record Call(
      int line,
      String receiver,
      String type,
      String name,
      Scope scope,
      Branch branch,
      boolean command) {

    /** Stands for an SQL statement that changes a table. */
    static Call sql(int line, String table, Branch branch) {
      return new Call(line, table, "", Apis.SQL_WRITE, Scope.PLAIN, branch, true);
    }

    /** Stands for an assignment to a field, which an ORM may store at the commit. */
    static Call assignment(int line, Branch branch) {
      return new Call(line, "", "", Apis.ASSIGNMENT, Scope.PLAIN, branch, true);
    }

    @Override
    public String toString() {
      return name.equals(Apis.SQL_WRITE)
          ? "SQL"
          : receiver.isEmpty() ? name : receiver + "." + name;
    }
  }

  final String path;
  final Language language;
  final String owner;
  final String name;
  final List<Call> calls = new ArrayList<>();

  /** The owner is the class; it is empty for a free function. */
  Routine(String path, Language language, String owner, String name) {
    this.path = path;
    this.language = language;
    this.owner = owner;
    this.name = name;
  }

  /** Whether one run of this routine can make both of two different calls. */
  boolean mayMakeBoth(Call one, Call other) {
    int first = calls.indexOf(one);
    int second = calls.indexOf(other);
    return first != second
        && !(first < second
            ? one.branch().excludes(other.branch())
            : other.branch().excludes(one.branch()));
  }
}
