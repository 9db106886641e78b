package org.outboxconnect.operations.internal.render;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.config.ConnectorCheck;
import org.outboxconnect.operations.config.Finding;
import org.outboxconnect.operations.config.Severity;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Json;

/**
 * A connector's name and settings, in the form that Kafka Connect's REST API accepts for creating a
 * connector.
 *
 * @param config its settings, which may contain a password
 */
public record Rendered(String name, Map<String, String> config) {

  private static final Set<String> NAMES = Set.of("database.dbname", "table", "topic.prefix");

  /** Returns the name of a deployed connector, with a changeable copy of its settings. */
  public static Rendered copyOf(Connector connector) {
    return new Rendered(connector.name(), new LinkedHashMap<>(connector.config()));
  }

  /** Returns a model that interprets the connector's settings. */
  public ConnectorModel model() {
    return new ConnectorModel(config);
  }

  /**
   * Throws a usage error if a worker would reject the database name, the table or the topic prefix
   * in the settings. It also throws if the connector's own name is unusable. That name must not
   * start or end with whitespace, and must be usable in a URL. It must also be short enough to
   * become part of a topic name.
   */
  public void requireUsableNames() {
    if (!name.matches("(?!\\.+$)[^/%\\\\\\p{Cntrl}]{1,200}") || !name.equals(name.trim())) {
      throw CommandException.usage(
          "[%s] is not a valid connector name".formatted(name),
          "give --connector up to 200 printable characters other than / \\ %, without whitespace at either end");
    }
    for (Finding finding : ConnectorCheck.check(Json.text(config))) {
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
