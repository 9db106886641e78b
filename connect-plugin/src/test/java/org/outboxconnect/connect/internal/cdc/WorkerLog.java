package org.outboxconnect.connect.internal.cdc;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;

/** Collects what is logged to standard error, and passes it on when it is closed. */
final class WorkerLog implements AutoCloseable {

  private final PrintStream original = System.err;
  private final ByteArrayOutputStream lines = new ByteArrayOutputStream();

  WorkerLog() {
    System.setErr(new PrintStream(lines, true, UTF_8));
  }

  String text() {
    return lines.toString(UTF_8);
  }

  @Override
  public void close() {
    System.setErr(original);
    original.print(text());
  }
}
