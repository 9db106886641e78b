package org.outboxconnect.schema.internal;

import java.sql.SQLException;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Causes;

/**
 * The reasons for which a migration refuses to run. A migration refuses before its first change,
 * with the SQLSTATE 55000, and names the reason in the error's field CONSTRAINT. The schema stays
 * at the previous version, on which services can still write.
 */
public enum MigrationRefusal {
  /** The migration would break something of the user's, such as a trigger or a subscriber. */
  OBSTACLE("outbox_upgrade_obstacle"),

  /** An outbox has a slot or stored events that {@code outboxctl install} must convert first. */
  NEEDS_CONVERSION("outbox_needs_conversion");

  private final String constraint;

  MigrationRefusal(String constraint) {
    this.constraint = constraint;
  }

  /** Returns the refusal that this failure or one of its causes reports, if there is one. */
  public static Optional<MigrationRefusal> of(Throwable failure) {
    return Causes.of(failure, SQLException.class)
        .filter(cause -> "55000".equals(cause.getSQLState()))
        .flatMap(cause ->
            Stream.of(values()).filter(each -> each.constraint.equals(constraintOf(cause))))
        .findFirst();
  }

  /**
   * Reads the error's field CONSTRAINT by reflection, because this jar does not depend on pgjdbc.
   */
  private static @Nullable Object constraintOf(SQLException failure) {
    try {
      Object error = failure.getClass().getMethod("getServerErrorMessage").invoke(failure);
      return error == null ? null : error.getClass().getMethod("getConstraint").invoke(error);
    } catch (ReflectiveOperationException notFromDriver) {
      return null;
    }
  }
}
