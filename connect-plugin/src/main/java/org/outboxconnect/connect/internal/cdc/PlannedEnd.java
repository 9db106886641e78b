package org.outboxconnect.connect.internal.cdc;

import org.apache.kafka.connect.errors.RetriableException;

/** Ends a session that has not failed, because the next one has to start in another state. */
final class PlannedEnd extends RetriableException {
  private static final long serialVersionUID = 1;

  PlannedEnd(String reason) {
    super(reason);
  }
}
