package org.outboxconnect.operations.internal.server;

import static org.outboxconnect.contract.internal.connector.ConnectorModel.mayEqual;

import com.fasterxml.jackson.databind.JsonNode;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.internal.url.DatabaseUrl;
import org.outboxconnect.operations.internal.cli.CommandException;

/**
 * A deployed connector.
 *
 * @param model its settings, with config provider references unresolved; they may contain secrets
 * @param status the response of {@code /connectors/NAME/status}
 */
public record Connector(String name, ConnectorModel model, JsonNode status) {

  /** The class of the converter that decodes binary payloads and tombstones. */
  public static final String CONVERTER = "org.outboxconnect.connect.OutboxConverter";

  static Connector read(String name, JsonNode expanded) {
    Map<String, String> config = new TreeMap<>();
    expanded.at("/info/config").forEachEntry((key, value) -> config.put(key, value.asText()));
    return new Connector(name, new ConnectorModel(config), expanded.path("status"));
  }

  /** Returns the connector's settings. */
  public Map<String, String> config() {
    return model.settings();
  }

  /**
   * Selects the connectors that relay an outbox. If the settings of some connectors contain the
   * URL's host, port and database literally, only those connectors are returned. If there are none,
   * the result has the connectors that might mean this database, because they use config provider
   * references or another name for the host.
   *
   * @throws CommandException if several fit equally well
   */
  public static List<Connector> relaying(Outbox outbox, DatabaseUrl url, List<Connector> all) {
    List<Connector> possible = all.stream().filter(each -> each.mayRelay(outbox, url)).toList();
    List<Connector> certain = possible.stream().filter(each -> each.names(url)).toList();
    Set<String> slots = new HashSet<>();
    if (certain.isEmpty() && !possible.stream().allMatch(each -> slots.add(each.model().slot()))) {
      throw CommandException.usage(
          "The settings of the connectors %s do not show which one relays %s"
              .formatted(possible.stream().map(Connector::name).toList(), outbox.table()),
          "name it with --connector");
    }
    return certain.isEmpty() ? possible : certain;
  }

  /**
   * Whether the host, port and database in the connector's settings are literally those of the URL.
   */
  public boolean names(DatabaseUrl url) {
    return model.database().equals(url.database())
        && url.addresses().stream()
            .anyMatch(
                address ->
                    address.host().equalsIgnoreCase(model.host())
                        && address.port().equals(model.port()));
  }

  boolean mayRelay(Outbox outbox, DatabaseUrl url) {
    String table = model.setting("table", "outbox");
    boolean reads =
        model.isPolling()
            ? mayEqual(table, outbox.table()) || outbox.table().endsWith("." + table)
            : model.readsSlot() && outbox.slots().stream().anyMatch(this::mayRead);
    return reads && mayEqual(model.database(), url.database());
  }

  /**
   * Whether the connector has this name, or is one of its shards. For example, {@code outbox} also
   * matches {@code outbox_2_0}.
   */
  public boolean hasName(String given) {
    return name.matches(Pattern.quote(given) + "([_-]\\d+[_-]\\d+)?");
  }

  /**
   * Whether the connector reads this slot, or might do so because a config provider supplies its
   * slot name.
   */
  public boolean mayRead(String slot) {
    return mayEqual(model.slot(), slot);
  }

  /** The stack traces of the connector and its failed tasks. They may contain payloads. */
  public String traces() {
    return String.join("\n", status.findValuesAsText("trace"));
  }

  /**
   * Returns RUNNING if the connector and all its tasks run. Otherwise it returns FAILED if any of
   * them has failed, and if none has failed, the first state that is not RUNNING. A running
   * connector without tasks counts as UNASSIGNED.
   */
  public String state() {
    List<String> states =
        Stream.concat(Stream.of(status.path("connector")), status.path("tasks").valueStream())
            .map(part -> part.path("state").asText("UNASSIGNED"))
            .toList();
    String running = states.size() > 1 ? "RUNNING" : "UNASSIGNED";
    return states.contains("FAILED")
        ? "FAILED"
        : states.stream().filter(state -> !state.equals("RUNNING")).findFirst().orElse(running);
  }

  /** Returns only the name, because the settings may contain secrets. */
  @Override
  public String toString() {
    return name;
  }
}
