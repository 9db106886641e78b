package org.outboxconnect.operations.internal.render;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Json;

/**
 * Reads the presets, which are the connector configurations of {@code connector-configs/}. They are
 * packaged as resources in this module's jar.
 */
public final class Presets {

  private static final List<String> POLLING = List.of("no-overrides");
  private static final List<String> CDC = List.of("exactly-once", "no-overrides");

  private Presets() {}

  /** Supplies the values of {@code --preset} for the help text and for shell completion. */
  static final class Candidates implements Iterable<String> {
    @Override
    public Iterator<String> iterator() {
      return CDC.iterator();
    }
  }

  /**
   * Returns the base settings of a relay, with the given variants applied. A variant is a value of
   * {@code --preset}, such as {@code exactly-once}, and changes some of the base settings. The keys
   * keep the order that they have in the packaged files.
   */
  public static Map<String, String> of(Relay relay, List<String> variants) {
    check(relay == Relay.CDC ? CDC : POLLING, variants);
    String base = relay == Relay.POLLING ? "polling" : "cdc";
    Map<String, String> config = new LinkedHashMap<>();
    apply(read("outbox-" + base + ".json").path("config"), config);
    JsonNode differences = read("variants.json");
    variants.forEach(name -> apply(differences.path("outbox-cdc-" + name + ".json"), config));
    if (relay == Relay.POLLING) {
      // Remove the settings of OutboxGuard and of heartbeats, which polling does not have. Such
      // settings come from the variant no-overrides, which is written for CDC but can also be
      // applied to polling.
      config
          .keySet()
          .removeIf(key -> key.matches("(transforms\\.guard|topic\\.creation\\.heartbeat)\\..*"));
    }
    return config;
  }

  /** Returns the settings of the one-table setup's connector, which has no variants. */
  static Map<String, String> ofOneTable() {
    Map<String, String> config = new LinkedHashMap<>();
    apply(read("outbox-one-table.json").path("config"), config);
    return config;
  }

  private static void check(List<String> known, List<String> variants) {
    if (!known.containsAll(variants)) {
      throw CommandException.usage(
          "--preset %s is unknown for this relay".formatted(variants),
          "remove it, or choose from %s. CHANGELOG.md has the keys of each removed preset, which you can pass with --set"
              .formatted(known));
    }
  }

  private static void apply(JsonNode changes, Map<String, String> config) {
    changes.forEachEntry(
        (key, value) -> config.compute(key, (same, old) -> value.isNull() ? null : value.asText()));
  }

  private static JsonNode read(String file) {
    String path = "/org/outboxconnect/operations/internal/presets/" + file;
    try (InputStream in = requireNonNull(Presets.class.getResourceAsStream(path), path)) {
      return Json.MAPPER.readTree(in);
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
