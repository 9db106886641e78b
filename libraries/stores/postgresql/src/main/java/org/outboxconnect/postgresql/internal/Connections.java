package org.outboxconnect.postgresql.internal;

import java.sql.Connection;
import java.sql.SQLException;

/** Opens connections that belong to the caller, who may change their settings. */
public interface Connections {

  /** Opens a connection in autocommit mode. */
  Connection open() throws SQLException;
}
