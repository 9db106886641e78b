package org.outboxconnect.diagnosis.internal.rules;

import static org.outboxconnect.contract.internal.TerminalText.shellWord;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.rules.Action.Command;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.schema.internal.OutboxProblem;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/**
 * Creates the commands and requests that a finding recommends. They contain the real addresses and
 * names, but no credentials.
 *
 * @param database the database's URL; empty if the caller adds the addresses to outboxctl commands
 * @param connector the connector to which the commands apply; null if unknown
 */
public record Commands(String database, @Nullable ConnectSample connector) {

  /** The commands for a database and a connector whose addresses are unknown. */
  public static final Commands UNKNOWN = new Commands("", null);

  /** The command that releases the WAL of a stalled slot. */
  public static final String SPILL = "outboxctl spill";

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

  /** Creates an outboxctl command, which follows the words {@code before}. */
  Command outboxctl(String before, String command, String options) {
    String addresses = database.isEmpty() ? "" : " --url " + shellWord(database);
    if (!database.isEmpty() && connector != null && connector.url() != null) {
      addresses +=
          " --connect %s --connector %s"
              .formatted(shellWord(connector.url()), shellWord(connector.connector()));
    }
    return new Command(before, "outboxctl " + command, options + addresses, "");
  }

  /** Creates a psql command that runs a file after the given statements. */
  Command psql(String before, String statements, String file) {
    String url = database.isEmpty() ? "" : " " + shellWord(database);
    String quoted =
        statements.matches("[\\w .:;='-]*") ? '"' + statements + '"' : shellWord(statements);
    return new Command(
        before, "psql", "%s -v ON_ERROR_STOP=1 -c %s -f %s".formatted(url, quoted, file), "");
  }

  /** Creates a psql command that sets the failover flag of a logical slot. */
  Command enableFailover(String before, SlotSample slot) {
    String url = (database.isEmpty() ? new Commands("postgres:///", null).in(slot) : this).database;
    String arguments =
        " %s -c 'ALTER_REPLICATION_SLOT \"%s\" (FAILOVER true)'"
            .formatted(shellWord(url + "?replication=database"), slot.name());
    return new Command(before, "psql", arguments, "");
  }

  /** Creates an outboxctl command for one outbox, or for the only one if that is null. */
  Command forOutbox(String before, String command, @Nullable RelayStatus outbox) {
    String table = outbox == null ? "" : " --outbox " + shellWord(outbox.table());
    return outboxctl(before, command, table + schema(outbox));
  }

  /**
   * Returns the formatter that {@link OutboxProblem} uses for the commands in its advice on how to
   * fix a problem.
   */
  OutboxProblem.Command forRemedy(@Nullable RelayStatus outbox) {
    return new OutboxProblem.Command() {
      @Override
      public String of(String arguments) {
        return outboxctl("", arguments, schema(outbox)).sentence();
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
   * Creates the {@code outboxctl install} command that recreates a deleted connector. If the
   * connector's name is unknown, the slot's name is used instead, because by default {@code
   * outboxctl install} gives the connector and the slot the same name.
   */
  Command install(String before, RelayStatus outbox, @Nullable String name, String worker) {
    String known = name != null ? name : outbox.isPolling() ? null : outbox.slots().get(0);
    String unsharded =
        known == null || outbox.slots().size() < 2 ? known : known.replaceFirst("_\\d+_\\d+$", "");
    String named = unsharded == null ? "" : " --name " + shellWord(unsharded);
    String options = " --outbox " + shellWord(outbox.table()) + schema(outbox) + named;
    return of(null).outboxctl(before, "install", options + " --connect " + shellWord(worker));
  }

  /** The action that offers {@code outboxctl spill}. */
  public Action spill(RelayStatus outbox) {
    String before = "To release the slot's WAL meanwhile without losing events, run ";
    return of(null).forOutbox(before, "spill", outbox);
  }

  /** Creates the command that repairs a slot or publication. */
  Command repair(String before, @Nullable RelayStatus outbox) {
    return outboxctl(before, "recover", schema(outbox)).see("docs/operations/slot-recovery.md");
  }

  /** Creates a request about the connector, or only names its purpose if that is unknown. */
  Action request(String purpose, String method, String path) {
    if (connector == null || connector.url() == null) {
      return Action.text(purpose);
    }
    String url = connector.url() + ConnectorModel.path(connector.connector()) + path;
    return new Action.Request(purpose, method, url);
  }

  Action restart(String purpose) {
    return request(purpose, "POST", "/restart?includeTasks=true");
  }
}
