package org.outboxconnect.diagnosis.internal.rules;

import static org.outboxconnect.contract.internal.TerminalText.shellWord;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.schema.internal.OutboxProblem;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/**
 * Formats the shell commands that a finding recommends to the operator. Each recommended step of a
 * finding is called an <i>action</i>. The commands contain the real addresses and names, but no
 * credentials.
 *
 * @param database the database's URL; empty if unknown
 * @param connector the connector to which the commands apply; null if unknown
 */
public record Commands(String database, @Nullable ConnectSample connector) {

  /** The commands for a database and a connector whose addresses are unknown. */
  public static final Commands UNKNOWN = new Commands("", null);

  /** The first words of the action that recommends {@code outboxctl spill}. */
  public static final String SPILL =
      "To release the slot's WAL meanwhile without losing events, run ";

  /** Returns the commands for the same database and another connector. */
  public Commands of(@Nullable ConnectSample other) {
    return new Commands(database, other);
  }

  /**
   * Returns the commands for the database that a slot belongs to. That database can differ from the
   * database to which the monitor is connected.
   */
  public Commands in(@Nullable SlotSample slot) {
    String name = slot == null ? null : slot.identity().database();
    return name == null || database.isEmpty()
        ? this
        : new Commands(
            database.substring(0, database.lastIndexOf('/') + 1)
                + URLEncoder.encode(name, StandardCharsets.UTF_8).replace("+", "%20"),
            connector);
  }

  /** Formats an outboxctl command in backticks, with the known addresses as options. */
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

  /** Formats a psql command in backticks that runs a file after the given statements. */
  String psql(String statements, String file) {
    boolean isPlain = statements.matches("[\\w .:;='-]*");
    return "`psql%s -v ON_ERROR_STOP=1 -c %s -f %s`"
        .formatted(
            database.isEmpty() ? "" : " " + shellWord(database),
            isPlain ? '"' + statements + '"' : shellWord(statements),
            file);
  }

  /** Formats a psql command in backticks that sets the failover flag of a logical slot. */
  String enableFailover(SlotSample slot) {
    String url = (database.isEmpty() ? new Commands("postgres:///", null).in(slot) : this).database;
    return "`psql %s -c 'ALTER_REPLICATION_SLOT \"%s\" (FAILOVER true)'`"
        .formatted(shellWord(url + "?replication=database"), slot.name());
  }

  /** Formats an outboxctl command for one outbox. */
  String outboxctl(String command, RelayStatus outbox) {
    return outboxctl(command + " --outbox " + shellWord(outbox.table()) + schema(outbox));
  }

  /**
   * Returns the formatter that {@link OutboxProblem} uses for the commands in its advice on how to
   * fix a problem.
   */
  OutboxProblem.Command forRemedy(@Nullable RelayStatus outbox) {
    return new OutboxProblem.Command() {
      @Override
      public String of(String arguments) {
        return outboxctl(arguments + schema(outbox));
      }

      @Override
      public String withConnect(String command, String options) {
        boolean hasAddress = connector != null && connector.url() != null;
        return hasAddress
            ? of(command + " " + options)
            : OutboxProblem.Command.super.withConnect(command, options);
      }
    };
  }

  /**
   * Returns the {@code --schema} option for this schema name. The result is empty if the name is
   * empty. It is also empty for a database other than PostgreSQL, because such a database has no
   * schemas to choose between.
   */
  String inSchema(String name) {
    return name.isEmpty() || StoreUrl.isStoreUrl(database) ? "" : " --schema " + shellWord(name);
  }

  static String schema(@Nullable RelayStatus outbox) {
    return outbox == null || outbox.home().matches("|public")
        ? ""
        : " --schema "
            + shellWord(outbox.home().replaceAll("(?s)^\"(.*)\"$", "$1").replace("\"\"", "\""));
  }

  /**
   * Formats the {@code outboxctl install} command that recreates a deleted connector. If the
   * connector's name is unknown, the slot's name is used instead, because by default {@code
   * outboxctl install} gives the connector and the slot the same name.
   */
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

  /**
   * Formats the command that repairs a slot or publication. A schema before V37 has to be upgraded,
   * which also restores the events that it has stored.
   */
  String repair(@Nullable RelayStatus outbox) {
    return outbox == null || outbox.keepsRows() ? recover(outbox) : upgrade(outbox);
  }

  String upgrade(RelayStatus outbox) {
    return outboxctl("install", outbox) + " (docs/operations/upgrading.md)";
  }

  String recover(@Nullable RelayStatus outbox) {
    return outboxctl("recover" + schema(outbox)) + " (docs/operations/slot-recovery.md)";
  }

  /**
   * Appends the curl command for a Kafka Connect request to an action. If the connector is unknown,
   * it returns the action alone instead of guessing a name.
   */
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
