package org.outboxconnect.diagnosis.internal.rules;

import static org.outboxconnect.contract.internal.TerminalText.shellWord;

import java.util.List;
import java.util.stream.Stream;

/**
 * One step that a finding recommends: a shell command, SQL, a request to Kafka Connect, or text.
 */
public sealed interface Action {

  /** The step as a sentence without a full stop. What the operator can run is in backticks. */
  String sentence();

  /** A step that has only words. */
  record Text(String sentence) implements Action {}

  /**
   * A shell command, between the words that lead to it and those that follow it.
   *
   * @param name the program with its subcommand, such as {@code outboxctl spill}
   * @param arguments the rest of the command line, each argument after a space
   */
  record Command(String before, String name, String arguments, String after) implements Action {
    @Override
    public String sentence() {
      return before + "`" + name + arguments + "`" + after;
    }

    /** Returns a copy that refers to a page of the manual. */
    Command see(String page) {
      return new Command(before, name, arguments, " (" + page + ")");
    }
  }

  /** An SQL statement. */
  record Sql(String before, String statement) implements Action {
    @Override
    public String sentence() {
      return before + "`" + statement + "`";
    }
  }

  /** A request to Kafka Connect's REST API. */
  record Request(String purpose, String method, String url) implements Action {
    @Override
    public String sentence() {
      return "%s: `curl -X %s %s`".formatted(purpose, method, shellWord(url));
    }
  }

  /** Creates a step that has only words. */
  static Action text(String sentence) {
    return new Text(sentence);
  }

  /** Creates a step for each sentence. */
  static List<Action> texts(String... sentences) {
    return Stream.of(sentences).map(Action::text).toList();
  }
}
