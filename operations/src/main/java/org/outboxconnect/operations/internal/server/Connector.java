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
 * @param model the connector's settings, which may contain secrets. References to config providers
 *     are not resolved.
 * @param status the response of {@code /connectors/NAME/status}
 */
public record Connector(String name, ConnectorModel model, JsonNode status) {

  /**
   * The class name of the Kafka Connect converter that a connector needs to publish binary payloads
   * and tombstones. The outbox stores such payloads as text, which this converter decodes.
   */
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
   * Selects the connectors that relay an outbox. This method prefers the connectors whose settings
   * literally contain the host, port and database of {@code url}. If there is no such connector, it
   * returns all <i>possible</i> connectors. A possible connector is one whose settings do not rule
   * out that it relays this outbox. For example, its settings may use config provider references,
   * or another name for the same host.
   *
   * @throws CommandException if no connector matches the URL literally, and several of the possible
   *     connectors have the same slot name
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

  /**
   * Whether the connector may relay this outbox of a full installation. {@code
   * OneTableOutboxSource} never does, even if it names the outbox's slot.
   */
  boolean mayRelay(Outbox outbox, DatabaseUrl url) {

    boolean reads =
        model.isPolling()
            ? mayPoll(outbox.table())
            : model.readsSlot()
                && !model.isOneTable()
                && outbox.slots().stream().anyMatch(this::mayRead);
    return reads && mayEqual(model.database(), url.database());
  }

  /** Whether the connector polls, and its setting {@code table} may mean this qualified table. */
  boolean mayPoll(String qualified) {
    String table = model.setting("table", "outbox");
    return model.isPolling() && (mayEqual(table, qualified) || qualified.endsWith("." + table));
  }

  /**
   * Whether the connector has this name, with or without a shard suffix. For example, the name
   * {@code outbox} also matches the connector {@code outbox_2_0}, which is shard 0 of 2.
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
   * Returns RUNNING if the connector and all its tasks run. Returns FAILED if the connector or any
   * task has failed. In all other cases, this method goes through the states of the connector and
   * then of its tasks, and returns the first state that is not RUNNING. A running connector without
   * tasks counts as UNASSIGNED.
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
