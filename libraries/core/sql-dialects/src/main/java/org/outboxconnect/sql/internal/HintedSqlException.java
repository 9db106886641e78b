package org.outboxconnect.sql.internal;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Hinted;

/**
 * A failure that this library has diagnosed. It carries the problem and a hint on how to fix it.
 */
final class HintedSqlException extends SQLException implements Hinted.Failure {
  private static final long serialVersionUID = 1L;

  private final Hinted hinted;

  HintedSqlException(String problem, String hint, @Nullable String state, int code) {
    super(new Hinted(problem, hint).message(), state, code);
    this.hinted = new Hinted(problem, hint);
  }

  @Override
  public Hinted hinted() {
    return hinted;
  }
}
