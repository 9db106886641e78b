package org.outboxconnect.monitor.verdict;

import static org.outboxconnect.contract.internal.TerminalText.shellWord;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.monitor.sample.ConnectSample;
import org.outboxconnect.monitor.sample.RelayStatus;
import org.outboxconnect.monitor.sample.SlotSample;
import org.outboxconnect.storeadmin.StoreUrl;

/**
 * Writes the commands in an action with the real addresses and names, and without logins.
 *
 * @param database its URL; empty if unknown
 * @param connector null if unknown
 */
public record Commands(String database, @Nullable ConnectSample connector) {

  /** For a database and a connector whose addresses are unknown. */
  public static final Commands UNKNOWN = new Commands("", null);

  /** How the action that offers {@code outboxctl spill} begins. */
  public static final String SPILL =
      "To release the slot's WAL meanwhile without losing events, run ";

  /** The same for another connector. */
  public Commands of(@Nullable ConnectSample other) {
    return new Commands(database, other);
  }

  /** The same for the database of a slot, which need not be the monitored one. */
  public Commands in(@Nullable SlotSample slot) {
    String name = slot == null ? null : slot.identity().database();
    return name == null || database.isEmpty()
        ? this
        : new Commands(
            database.substring(0, database.lastIndexOf('/') + 1)
                + URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20"),
            connector);
  }

  /** An outboxctl command in backticks. */
  String outboxctl(String arguments) {
    return "`outboxctl %s%s%s`"
        .formatted(
            arguments,
            database.isEmpty() ? "" : " --url " + shellWord(database),
            connector == null || connector.url() == null
                ? ""
                : " --connect %s --connector %s"
                    .formatted(shellWord(connector.url()), shellWord(connector.connector())));
  }

  /** The same for one outbox. */
  String outboxctl(String command, RelayStatus outbox) {
    return outboxctl(command + " --outbox " + shellWord(outbox.table()) + schema(outbox));
  }

  /** Other stores have no schemas to choose between. */
  String inSchema(String name) {
    return StoreUrl.isStoreUrl(database) ? "" : " --schema " + shellWord(name);
  }

  static String schema(@Nullable RelayStatus outbox) {
    return outbox == null || outbox.home().matches("|public")
        ? ""
        : " --schema "
            + shellWord(outbox.home().replaceAll("(?s)^\"(.*)\"$", "$1").replace("\"\"", "\""));
  }

  /** Creates a deleted connector. By default, install gives a connector and its slot one name. */
  String install(RelayStatus outbox, @Nullable String name, String worker) {
    String known = name != null ? name : outbox.isPolling() ? null : outbox.slots().get(0);
    String unsharded =
        known == null || outbox.slots().size() < 2 ? known : known.replaceFirst("_\\d+_\\d+$", "");
    return of(null)
        .outboxctl(
            "install --outbox %s%s%s --connect %s"
                .formatted(
                    shellWord(outbox.table()),
                    schema(outbox),
                    unsharded == null ? "" : " --name " + shellWord(unsharded),
                    shellWord(worker)));
  }

  /** The action that offers {@code outboxctl spill}. */
  public String spill(RelayStatus outbox) {
    return SPILL + of(null).outboxctl("spill", outbox);
  }

  String recover(@Nullable RelayStatus outbox) {
    return outboxctl("recover" + schema(outbox)) + " (docs/operations/slot-recovery.md)";
  }

  /** An action and its request to Kafka Connect. No name is guessed for an unknown connector. */
  String request(String action, String method, String path) {
    return connector == null || connector.url() == null
        ? action
        : "%s: `curl -X %s %s`"
            .formatted(
                action,
                method,
                shellWord(connector.url() + ConnectorModel.path(connector.connector()) + path));
  }

  String restart(String action) {
    return request(action, "POST", "/restart?includeTasks=true");
  }
}
