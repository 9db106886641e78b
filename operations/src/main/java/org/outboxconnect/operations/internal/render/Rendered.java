package org.outboxconnect.operations.internal.render;

import java.util.Map;
import java.util.Set;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.operations.config.ConnectorCheck;
import org.outboxconnect.operations.config.Finding;
import org.outboxconnect.operations.config.Severity;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Json;

/**
 * A connector as the REST API takes it.
 *
 * @param config its settings, which may contain a password
 */
public record Rendered(String name, Map<String, String> config) {

  private static final Set<String> NAMES = Set.of("database.dbname", "table", "topic.prefix");

  /** Returns a model that interprets the connector's settings. */
  public ConnectorModel model() {
    return new ConnectorModel(config);
  }

  /**
   * Throws a usage error if a worker would reject the database name, the table or the topic prefix
   * in the settings. The connector's own name must also be unchanged by trimming, be usable in a
   * URL, and be short enough for the topics that are named after it.
   */
  public void requireUsableNames() {
    if (!name.matches("(?!\\.+$)[^/%\\\\\\p{Cntrl}]{1,200}") || !name.equals(name.trim())) {
      throw CommandException.usage(
          "[%s] is not a valid connector name".formatted(name),
          "give --connector up to 200 printable characters other than / \\ %, without whitespace at either end");
    }
    for (Finding finding : ConnectorCheck.check(Json.MAPPER.valueToTree(config).toString())) {
      if (finding.severity() == Severity.REFUSED && NAMES.contains(finding.key())) {
        throw CommandException.usage(finding.message(), finding.hint());
      }
    }
  }

  /** Returns only the name, because the settings may contain a password. */
  @Override
  public String toString() {
    return name;
  }
}
