package org.outboxconnect.connect.internal.cdc;

import java.io.IOException;
import java.net.ConnectException;
import java.net.Socket;
import java.util.Properties;

/**
 * Refuses Debezium's first connection, then the second of the next attempt, then the third, and so
 * on.
 */
public final class FailingSockets extends DriverSocketFactory {

  private static int failures;
  private static int sinceFailure;

  private final boolean isDebeziums;

  public FailingSockets(Properties properties) {
    isDebeziums = isOfDebezium(properties);
  }

  static synchronized void failEachInTurn() {
    failures = 0;
    sinceFailure = 0;
  }

  static synchronized int failures() {
    return failures;
  }

  private static synchronized Socket next() throws IOException {
    if (sinceFailure++ < failures) {
      return new Socket();
    }
    failures++;
    sinceFailure = 0;
    throw new ConnectException("Connection refused");
  }

  @Override
  public Socket createSocket() throws IOException {
    return isDebeziums ? next() : new Socket();
  }
}
