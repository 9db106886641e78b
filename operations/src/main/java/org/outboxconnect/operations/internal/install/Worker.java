package org.outboxconnect.operations.internal.install;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.operations.internal.render.Presets;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.render.Rendered;

/** Asks a Connect worker which plugins it has, and whether it accepts a connector. */
record Worker(Context context, Relay relay) {

  private static final String OVERRIDE = "producer.override.";
  private static final String INTERCEPTOR = OVERRIDE + "interceptor.classes";

  /** The keys whose errors can come from a role, schema or slot that the plan has yet to create. */
  private static final String DEPENDS_ON_DATABASE =
      "database\\..*|slot\\.name|publication\\.name|table|connector\\.class|.*on\\.violation";

  void requirePlugin(String type) {
    if (!hasPlugin(type)) {
      throw CommandException.refused(
          "The worker does not have " + type,
          "unpack the plugin archive of this version into its plugin.path and restart it");
    }
  }

  boolean hasPlugin(String type) {
    return context
        .connect()
        .call("GET", "/connector-plugins?connectorsOnly=false", null)
        .findValuesAsText("class")
        .contains(type);
  }

  /** Returns the worker's version of OutboxCdcSource if it has only ones that stop at V46. */
  Optional<String> outdatedCdcSource() {
    List<String> versions =
        context
            .connect()
            .call("GET", "/connector-plugins", null)
            .valueStream()
            .filter(plugin -> plugin.path("class").asText().equals(Deployment.CDC_SOURCE))
            .map(plugin -> plugin.path("version").asText())
            .toList();
    return versions.stream().allMatch(version -> version.matches("0\\.(\\d|10)\\..*"))
        ? versions.stream().findFirst()
        : Optional.empty();
  }

  /**
   * Whether the worker accepts a connector of this class that requires exactly-once delivery.
   * Connect reports its setting {@code exactly.once.source.support} in no other way. A standalone
   * worker accepts it too, and has no use for a standby either.
   */
  boolean acceptsExactlyOnce(String type) {
    String key = "exactly.once.support";
    Map<String, String> probe = Map.of("name", "probe", "connector.class", type, key, "required");
    return !context.connect().validate(probe).containsKey(key);
  }

  /**
   * Refuses, before the plan's first change, the errors that no step of the plan removes: an
   * invalid setting, a reference that the worker cannot resolve, and a server that it cannot reach.
   *
   * @param setsPassword whether the plan creates the login role or changes its password
   */
  void precheck(Rendered connector, boolean setsPassword) {
    Map<String, List<String>> errors = errors(connector);

    errors.keySet().removeIf(this::isOverrideOfPreset);
    boolean isFinal =
        errors.keySet().stream().anyMatch(key -> !key.matches(DEPENDS_ON_DATABASE))
            || (!setsPassword && errors.containsKey(ConnectorOptions.PASSWORD))
            || errors.values().toString().matches("(?s).*(config\\.providers|SQLSTATE 08001).*");
    if (isFinal) {
      throw rejection(
          connector, errors, "correct that and repeat this command; nothing was changed");
    }
  }

  /** Validates the new settings of an existing connector, and applies them. */
  void replace(Rendered connector, Consumer<Map<String, String>> adapt) {
    String path = ConnectorModel.path(connector.name()) + "/config";
    context.connect().call("PUT", path, validated(connector, adapt).config());
  }

  /**
   * Has the worker validate a connector's settings, and refuses the command if the worker rejects
   * them.
   *
   * <p>The settings are based on a <i>preset</i>, which is a connector configuration that ships
   * with Outbox Connect. A preset contains {@code producer.override.*} settings, which a worker can
   * forbid. Before it refuses the command, this method therefore tries to do without these
   * overrides. If the worker rejects only the override of {@code interceptor.classes}, the method
   * removes that override. If the worker rejects other overrides of the preset, the method removes
   * all of the preset's overrides.
   *
   * <p>After each removal, the method calls {@code adapt}, so that the caller can adjust the
   * settings that depend on the removed overrides. The worker then validates the settings again.
   */
  Rendered validated(Rendered connector, Consumer<Map<String, String>> adapt) {
    Map<String, List<String>> errors = errors(connector);
    if (errors.keySet().equals(Set.of(INTERCEPTOR))) {
      context
          .output()
          .warning(
              "The worker does not allow %s, so the relay cannot tell why a send has failed, and under CDC cannot park events (docs/operations/undeliverable-events.md)."
                  .formatted(INTERCEPTOR));
      connector.config().remove(INTERCEPTOR);
      adapt.accept(connector.config());
      errors = errors(connector);
    }

    if (errors.keySet().stream().anyMatch(this::isOverrideOfPreset)) {
      context
          .output()
          .warning(
              "The worker allows no producer overrides, so the connector has none, as in the preset no-overrides.");
      connector.config().keySet().removeIf(this::isOverrideOfPreset);
      adapt.accept(connector.config());
      errors = errors(connector);
    }
    if (!errors.isEmpty()) {
      throw rejection(
          connector,
          errors,
          "correct that and repeat this command"
              + (relay == Relay.CDC ? "; the slot retains WAL until then" : ""));
    }
    return connector;
  }

  private boolean isOverrideOfPreset(String key) {
    return key.startsWith(OVERRIDE) && Presets.of(relay, List.of()).containsKey(key);
  }

  /** Avoids the form {@code password=…}, whose rest the output would hide as a secret. */
  private static CommandException rejection(
      Rendered connector, Map<String, List<String>> errors, String hint) {
    List<String> texts = new ArrayList<>();
    errors.forEach((key, all) ->
        all.forEach(text -> texts.add(text.contains(key) ? text : key + ": " + text)));
    return CommandException.refused(
        "The worker rejects connector [%s]: %s"
            .formatted(connector.name(), String.join(" ", texts)),
        hint);
  }

  private Map<String, List<String>> errors(Rendered connector) {
    Map<String, String> config = new LinkedHashMap<>(connector.config());
    config.put("name", connector.name());
    return context.connect().validate(config);
  }
}
