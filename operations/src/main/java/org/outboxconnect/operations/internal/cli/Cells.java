package org.outboxconnect.operations.internal.cli;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.POJONode;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.stream.Collectors;
import org.outboxconnect.contract.internal.TerminalText;

/** Formats values for a terminal. */
final class Cells {

  private Cells() {}

  static String of(JsonNode value) {
    if (value instanceof POJONode node && node.getPojo() instanceof Duration duration) {
      return Times.format(duration);
    } else if (value instanceof POJONode node && node.getPojo() instanceof Instant instant) {
      return instant.truncatedTo(ChronoUnit.SECONDS).toString();
    } else if (value.isNull() || (value.isContainerNode() && value.isEmpty())) {
      return "-";
    } else if (value.isArray()) {
      return value.valueStream().map(Cells::of).collect(Collectors.joining(", "));
    }
    return TerminalText.printable(value.isObject() ? value.toString() : value.asText());
  }
}
