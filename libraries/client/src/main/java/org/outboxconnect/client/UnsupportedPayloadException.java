package org.outboxconnect.client;

import java.sql.SQLException;

/**
 * The outbox does not accept binary payloads, tombstones or an explicit topic, because its schema
 * is too old or its relay has not declared that it can publish them. An explicit topic is a topic
 * that the event names itself. The transaction is aborted; the caller must roll back.
 */
public final class UnsupportedPayloadException extends OutboxException {

  private static final long serialVersionUID = 1L;

  UnsupportedPayloadException(String message, SQLException cause, int eventIndex) {
    super(message, cause, eventIndex);
  }
}
