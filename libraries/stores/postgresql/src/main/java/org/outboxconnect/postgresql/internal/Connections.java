package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;

/** Opens connections that belong to the caller, who may change their settings. */
public interface Connections {

  /** Opens one in autocommit. */
  Connection open() throws SQLException;
}
