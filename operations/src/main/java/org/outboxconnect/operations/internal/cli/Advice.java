package org.outboxconnect.operations.internal.cli;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.server.ConnectClient;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/**
 * Completes the outboxctl commands that a message suggests to the user. It adds the connection
 * options with which outboxctl was started, such as {@code --url} and {@code --connect}, so that
 * the commands work when pasted. It leaves out passwords, and values that come from the
 * environment.
 */
final class Advice {

  private final RootCommand root;

  /**
   * The database on which the running command works; null until the command first uses it.
   *
   * <p>If the running command has found the outbox in a schema outside the search path, {@code
   * database} knows the name of that schema. Every suggested command then gets the name as {@code
   * --schema}. Only {@code install} needs the option, because the other commands can find the
   * schema by themselves.
   */
  @Nullable PostgresDatabase database;

  Advice(RootCommand root) {
    this.root = root;
  }

  /** Completes each outboxctl command that the text has in backticks. */
  String complete(String text) {
    String[] parts = text.split("`", -1);
    for (int code = 1; code < parts.length - 1; code += 2) {
      if (parts[code].startsWith("outboxctl ")) {
        parts[code] = withOptions(parts[code]);
      }
    }
    return String.join("`", parts);
  }

  /** Inserts the options that a command line lacks. A known address replaces its placeholder. */
  private String withOptions(String command) {
    List<String> words = new ArrayList<>(List.of(command.split(" ", -1)));
    int placeholder = Collections.indexOfSubList(words, List.of("--connect", "URL"));
    if (placeholder >= 0 && root.valueOf("connect", root.connect).isPresent()) {
      words.subList(placeholder, placeholder + 2).clear();
    }
    List<String> added = new ArrayList<>();
    options()
        .forEach((option, value) -> {
          if (!words.contains(option)) {
            added.addAll(List.of(option, TerminalText.shellWord(value)));
          }
        });
    words.addAll((int) words.stream().takeWhile(word -> !word.startsWith("--")).count(), added);
    return String.join(" ", words);
  }

  private Map<String, String> options() {
    Map<String, String> options = new LinkedHashMap<>();
    try {
      if (root.url != null) {
        options.put(
            "--url",
            StoreUrl.resolve(root.url, null, root.terminal.environment()).withoutPassword());
      }
      if (root.connect != null) {
        options.put("--connect", ConnectClient.withoutLogin(root.connect));
      }
    } catch (IllegalArgumentException | CommandException invalid) {
      // The value of --url or --connect is invalid, so add no options to the suggested command. The
      // running command reports the invalid value itself.
      return new LinkedHashMap<>();
    }
    options.compute("--schema", (option, old) -> schemaOfRun());
    options.compute("--connector", (option, old) -> root.connector);
    options.compute("--bootstrap-server", (option, old) -> root.bootstrapServer);
    options.compute("--command-config", (option, old) -> root.commandConfig);
    return options;
  }

  private @Nullable String schemaOfRun() {
    return (root.schema != null || database == null) ? root.schema : database.schemaOffPath();
  }
}
