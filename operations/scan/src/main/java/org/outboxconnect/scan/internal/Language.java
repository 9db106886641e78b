package org.outboxconnect.scan.internal;

import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The programming languages in which {@code outboxctl scan} looks for dual writes. Only Java is
 * parsed. The other languages are read with regular expressions.
 */
enum Language {
  JAVA(
      "java",
      "OutboxWriter.append (with Spring Boot, outbox.publish, or list the topic in outbox.kafka.topics)"),
  KOTLIN(
      "kt",
      "OutboxWriter.append (with Spring Boot, outbox.publish, or list the topic in outbox.kafka.topics)"),
  PYTHON("py", "SELECT outbox_write(…)"),
  JAVASCRIPT("[cm]?[jt]sx?", "SELECT outbox_write(…)"),
  GO("go", "SELECT outbox_write(…)");

  private final Pattern fileName;
  private final String writeCall;

  Language(String extension, String writeCall) {
    this.fileName = Pattern.compile("(?i).*\\.(" + extension + ")");
    this.writeCall = writeCall;
  }

  static Optional<Language> of(String path) {
    return Stream.of(values()).filter(each -> each.fileName.matcher(path).matches()).findFirst();
  }

  /** Whether the files of a directory see each other's functions without an import. */
  boolean sharesPackage() {
    return this == KOTLIN || this == GO;
  }

  /**
   * Returns the call with which a program in this language writes to the outbox. The scan's report
   * suggests this call as the replacement for a direct send.
   */
  String writeCall() {
    return writeCall;
  }
}
