package org.outboxconnect.client;

import java.sql.SQLException;

/**
 * A function, table or column that this call needs does not exist in the database, or is not on the
 * search path. The transaction must not be continued, and the caller must roll it back.
 */
public final class MissingSchemaException extends OutboxException {

  private static final long serialVersionUID = 1L;

  MissingSchemaException(String message, SQLException cause) {
    super(message, cause);
  }
}
