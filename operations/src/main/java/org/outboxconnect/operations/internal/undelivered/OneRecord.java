package org.outboxconnect.operations.internal.undelivered;

import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Envelope;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Output;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The options that the {@code show} subcommands share, and the code that prints a record's content.
 */
final class OneRecord {

  @Parameters(paramLabel = "ID", description = "An ID from the list.")
  private String id = "";

  @Option(
      names = "--payload",
      description = "Also print the headers and the payload; in Base64 unless it is text.")
  private boolean payload;

  String id() {
    return Selection.normalize(id);
  }

  boolean withPayload() {
    return payload;
  }

  /** Prints the headers and the payload if {@code --payload} is given. */
  void print(Output output, @Nullable Object headers, Value value) {
    record Content(@Nullable Object headers, String payloadForm, @Nullable String payload) {}
    if (payload) {
      output.details("content", new Content(headers, value.form(), value.text()));
      if (value.envelope() != null) {
        printDestination(output, value.envelope());
      }
    } else {
      output.message("Add --payload to see the payload and the headers.");
    }
  }

  <T> T first(List<T> found, String state) {
    if (found.isEmpty()) {
      throw CommandException.refused(
          "%s is not %s".formatted(id, state), "the list command shows the IDs");
    }
    return found.get(0);
  }

  private static void printDestination(Output output, Envelope envelope) {
    record Destination(
        String topic,
        @Nullable Integer partition,
        @Nullable String keyBase64,
        @Nullable String headersBase64,
        @Nullable Long timestamp) {}
    Envelope.Original original = envelope.original();
    output.details(
        "record",
        original == null
            ? new Destination(envelope.topic(), null, null, null, null)
            : new Destination(
                envelope.topic(),
                original.partition(),
                original.key(),
                original.headers(),
                original.timestamp()));
  }
}
