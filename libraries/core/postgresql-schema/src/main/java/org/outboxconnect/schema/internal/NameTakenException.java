package org.outboxconnect.schema.internal;

import java.sql.SQLException;

/**
 * Thrown if one of the user's database objects has a name that a migration of Outbox Connect needs.
 * The exception has the SQLSTATE that PostgreSQL itself would report for that clash.
 */
public final class NameTakenException extends SQLException {

  private static final long serialVersionUID = 1L;

  private final String problem;
  private final String hint;

  NameTakenException(String problem, String hint, SchemaObject.Kind kind) {
    super("%s. [Hint: %s]".formatted(problem, hint), sqlState(kind));
    this.problem = problem;
    this.hint = hint;
  }

  private static String sqlState(SchemaObject.Kind kind) {
    return switch (kind) {
      case FUNCTION, PROCEDURE -> "42723";
      case TYPE -> "42710";
      case TABLE, VIEW, INDEX, SEQUENCE, RELATION -> "42P07";
    };
  }

  /** The message without its hint and its last full stop. */
  public String problem() {
    return problem;
  }

  /** The hint, which says what to do. */
  public String hint() {
    return hint;
  }
}
