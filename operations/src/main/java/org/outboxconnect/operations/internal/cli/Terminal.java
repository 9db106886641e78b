package org.outboxconnect.operations.internal.cli;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.BufferedReader;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.time.Clock;
import java.util.Map;

/**
 * The standard streams, environment variables and clock that a command uses.
 *
 * @param interactive whether a person watches the output
 */
public record Terminal(
    BufferedReader in,
    PrintWriter out,
    PrintWriter err,
    boolean interactive,
    Map<String, String> environment,
    Clock clock) {

  /** Returns the streams, environment variables and clock of this process. */
  @SuppressWarnings("SystemConsoleNull") // Without a terminal, there is no console.
  public static Terminal system() {
    return new Terminal(
        new BufferedReader(new InputStreamReader(System.in, UTF_8)),
        new PrintWriter(new FileOutputStream(FileDescriptor.out), true, UTF_8),
        new PrintWriter(new FileOutputStream(FileDescriptor.err), true, UTF_8),
        System.console() != null,
        System.getenv(),
        Clock.systemUTC());
  }
}
