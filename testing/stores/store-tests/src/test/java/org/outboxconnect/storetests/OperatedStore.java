package org.outboxconnect.storetests;

import java.sql.SQLException;
import java.util.List;
import org.outboxconnect.client.OutboxEvent;

/** A new, empty database for {@link AnyStoreOutboxctlIT}. */
interface OperatedStore extends AutoCloseable {
  /** With the administrator's login. */
  String url();

  void write(List<OutboxEvent> events) throws SQLException;

  /** Returns false if the store's inbox has no dead letters. */
  default boolean addDeadLetter(String consumer, String topic, long offset) throws SQLException {
    return false;
  }

  @Override
  void close();
}
