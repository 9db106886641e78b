package org.outboxconnect.operations.internal.cli;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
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

  private static final Pattern COMMAND =
      Pattern.compile(
          "((?<=`)outboxctl spill|outboxctl (?:recover|drop-slot|(?:un)?install|doctor|status|audit|replay|cleanup|(?:parked|quarantine|dead-letters) (?:list|retry|discard)))\\b( --connect URL)?(?=([^`]*))");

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

  String complete(String text, @Nullable String schema) {
    return COMMAND
        .matcher(text)
        .replaceAll(
            command -> {
              StringBuilder completed = new StringBuilder(command.group(1));
              options(schema)
                  .forEach(
                      (option, value) -> {
                        if (!command.group(3).matches("(?s)(?: --[^,;]*)? " + option + " .*")) {
                          completed.append(" " + option + " " + TerminalText.shellWord(value));
                        }
                      });
              String variable = root.terminal.environment().getOrDefault("OUTBOXCTL_CONNECT", "");
              if (command.group(2) != null && root.connect == null && variable.isBlank()) {
                completed.append(command.group(2));
              }
              return Matcher.quoteReplacement(completed.toString());
            });
  }

  private Map<String, String> options(@Nullable String schema) {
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
      return Map.of();
    }
    options.compute("--schema", (option, old) -> schema != null ? schema : schemaOfRun());
    options.compute("--connector", (option, old) -> root.connector);
    options.compute("--bootstrap-server", (option, old) -> root.bootstrapServer);
    options.compute("--command-config", (option, old) -> root.commandConfig);
    return options;
  }

  private @Nullable String schemaOfRun() {
    return (root.schema != null || database == null) ? root.schema : database.schemaOffPath();
  }
}
