package org.outboxconnect.contract.internal.connector;

import java.util.Map;
import java.util.TreeMap;

/**
 * An SMT or a predicate of a connector.
 *
 * @param list the connector's setting that lists the plugin's alias: {@code transforms} or {@code
 *     predicates}
 */
public record Plugin(ConnectorModel connector, String list, String alias) {

  /** The simple class name of Debezium's SMT that routes outbox events to topics. */
  public static final String ROUTER = "EventRouter";

  /**
   * Returns the plugin's simple class name, which Connect also accepts in place of the full name.
   * The result is empty if the class is not set, or comes from a config provider.
   */
  public String type() {
    String type = setting("type", "");
    return ConnectorModel.isReference(type) ? "" : type.substring(type.lastIndexOf('.') + 1);
  }

  /**
   * The prefix of this plugin's keys in the connector's settings, such as {@code
   * transforms.guard.}.
   */
  public String prefix() {
    return list + "." + alias + ".";
  }

  /** Returns the full key, with the {@link #prefix}, of one of this plugin's settings. */
  public String key(String name) {
    return prefix() + name;
  }

  /** Returns the value of one of this plugin's settings, or the fallback if it is not set. */
  public String setting(String name, String fallback) {
    return connector.setting(key(name), fallback);
  }

  /**
   * Returns this SMT's predicate. If the SMT has no predicate, the result has an empty {@link
   * #type}.
   */
  public Plugin predicate() {
    return new Plugin(connector, "predicates", setting("predicate", ""));
  }

  /**
   * Returns the settings that Kafka Connect passes to the plugin's {@code configure} method.
   * Settings that refer to a config provider are omitted.
   */
  public Map<String, String> settings() {
    Map<String, String> own = new TreeMap<>();
    connector
        .settings()
        .forEach((key, value) -> {
          if (key.startsWith(prefix()) && !ConnectorModel.isReference(value)) {
            own.put(key.substring(prefix().length()), value);
          }
        });
    own.keySet().removeIf(key -> key.matches("type|predicate|negate|plugin\\.version"));
    return own;
  }
}
