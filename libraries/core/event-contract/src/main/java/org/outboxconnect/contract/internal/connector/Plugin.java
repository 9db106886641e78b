package org.outboxconnect.contract.internal.connector;

import java.util.Map;
import java.util.TreeMap;

/**
 * An SMT or a predicate of a connector.
 *
 * @param list {@code transforms} or {@code predicates}
 */
public record Plugin(ConnectorModel connector, String list, String alias) {

  /** The type of Debezium's outbox router. */
  public static final String ROUTER = "EventRouter";

  /** The simple class name, which Connect accepts as an alias; empty if it is unknown. */
  public String type() {
    String type = setting("type", "");
    return ConnectorModel.isReference(type) ? "" : type.substring(type.lastIndexOf('.') + 1);
  }

  /** What its keys start with, such as {@code transforms.guard.}. */
  public String prefix() {
    return list + "." + alias + ".";
  }

  /** The connector's key for one of its settings. */
  public String key(String name) {
    return prefix() + name;
  }

  /** One of its settings, or the default. */
  public String setting(String name, String fallback) {
    return connector.setting(key(name), fallback);
  }

  /** The predicate of an SMT. Its type is empty if there is none. */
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
        .forEach(
            (key, value) -> {
              if (key.startsWith(prefix()) && !ConnectorModel.isReference(value)) {
                own.put(key.substring(prefix().length()), value);
              }
            });
    own.keySet().removeIf(key -> key.matches("type|predicate|negate|plugin\\.version"));
    return own;
  }
}
