package org.outboxconnect.operations.internal.server;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.internal.url.DatabaseUrl;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;

/**
 * The connectors that might be the relay of an outbox. Services that share a Connect cluster often
 * use the same slot and table names, so a connector with matching names can belong to another
 * database. A command may therefore change only the connectors that are confirmed to read this
 * database.
 *
 * @param confirmed the connectors that are known to read this database. Either a connector's
 *     settings contain exactly this database's host, port and name, or the user has named the
 *     connector with {@code --connector}
 * @param unconfirmed the connectors whose settings could refer to this outbox, but also to an
 *     outbox in another database
 */
public record Readers(List<Connector> confirmed, List<Connector> unconfirmed) {

  /** Finds the connectors that might relay an outbox. Without {@code --connect}, it finds none. */
  public static Readers of(Context context, Outbox outbox) {
    return of(context, outbox, context.connectors(), connector -> false);
  }

  /**
   * Selects those of the given connectors that might relay an outbox.
   *
   * @param hasWorkerAddress tests whether a connector uses the address under which the Connect
   *     workers reach this database. That address can differ from the one in {@code --url}
   */
  public static Readers of(
      Context context, Outbox outbox, List<Connector> all, Predicate<Connector> hasWorkerAddress) {
    DatabaseUrl url = context.database().url();
    List<Connector> candidates = all.stream().filter(each -> mayRelay(each, outbox, url)).toList();
    return among(candidates, context, outbox, hasWorkerAddress);
  }

  /** Selects the connectors of any class that might read the slot of a one-table setup. */
  public static Readers ofOneTable(
      Context context, Outbox names, List<Connector> all, Predicate<Connector> hasWorkerAddress) {
    String database = context.database().url().database();
    List<Connector> candidates =
        all.stream()
            .filter(each -> each.model().readsSlot() && each.mayRead(names.slot()))
            .filter(each -> ConnectorModel.mayEqual(each.model().database(), database))
            .toList();
    return among(candidates, context, names, hasWorkerAddress);
  }

  private static Readers among(
      List<Connector> candidates,
      Context context,
      Outbox outbox,
      Predicate<Connector> hasWorkerAddress) {
    DatabaseUrl url = context.database().url();
    List<Connector> confirmed = new ArrayList<>();
    List<Connector> others = new ArrayList<>();
    for (Connector each : candidates) {
      boolean literal =
          (each.names(url) || hasWorkerAddress.test(each))
              && namesOutbox(context.database(), each, outbox);
      (literal || context.connectorName().filter(each::hasName).isPresent() ? confirmed : others)
          .add(each);
    }
    others.removeIf(other ->
        confirmed.stream().anyMatch(each -> each.model().slot().equals(other.model().slot())));
    return new Readers(confirmed, others);
  }

  private static boolean namesOutbox(
      PostgresDatabase database, Connector connector, Outbox outbox) {
    if (!connector.model().isPolling()) {
      return outbox.slots().contains(connector.model().slot());
    }
    String table = connector.model().setting("table", "outbox");
    return outbox.table().equals(table)
        || outbox.table().equals("public." + table)
        || (table.equals("outbox") && isOnlyOneInOwnSchema(database, outbox));
  }

  /**
   * Whether the outbox is the default table in the schema {@code outbox_connect}, and no other
   * schema of the database has an installation of Outbox Connect.
   *
   * <p>Suppose that a polling connector is configured with the unqualified table name {@code
   * outbox}. If the connector finds no outbox on its search path, it looks in {@code
   * outbox_connect}. So if there is no other installation, the connector must be reading this
   * outbox.
   *
   * <p>The query counts the tables named {@code outbox_registry}, because each installation has one
   * such table.
   */
  private static boolean isOnlyOneInOwnSchema(PostgresDatabase database, Outbox outbox) {
    try {
      return outbox.table().equals(Installations.OWN_SCHEMA + ".outbox")
          && database.holds(
              "SELECT count(*) <= 1 FROM pg_tables WHERE tablename = 'outbox_registry'");
    } catch (SQLException unknown) {
      // Ignore the failed query, and treat the connector as unconfirmed. The command's next query
      // reports the failure of the database.
      return false;
    }
  }

  /** Whether a polling relay is connected to this database. */
  public static boolean hasPoller(PostgresDatabase database) throws SQLException {
    return database.holds(
        "SELECT true FROM pg_stat_activity WHERE datname = current_database() AND application_name ~ '^outbox-polling( |$)'");
  }

  /** Keeps the connectors that meet a condition. */
  public Readers filter(Predicate<Connector> condition) {
    return new Readers(
        confirmed.stream().filter(condition).toList(),
        unconfirmed.stream().filter(condition).toList());
  }

  /**
   * Returns a sentence that tells the user why the command does not change the unconfirmed
   * connectors.
   */
  public String doubt() {
    return "The settings of connector %s do not show whether it reads this database"
        .formatted(unconfirmed);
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
    List<Connector> possible = all.stream().filter(each -> mayRelay(each, outbox, url)).toList();
    List<Connector> certain = possible.stream().filter(each -> each.names(url)).toList();
    Set<String> slots = new HashSet<>();
    if (certain.isEmpty() && !possible.stream().allMatch(each -> slots.add(each.model().slot()))) {
      throw CommandException.usage(
          "The settings of the connectors %s do not show which one relays %s"
              .formatted(possible, outbox.table()),
          "name it with --connector");
    }
    return certain.isEmpty() ? possible : certain;
  }

  /**
   * Whether the connector may relay this outbox of a full installation. {@code
   * OneTableOutboxSource} never does, even if it names the outbox's slot.
   */
  private static boolean mayRelay(Connector connector, Outbox outbox, DatabaseUrl url) {
    ConnectorModel model = connector.model();
    boolean reads =
        model.readsSlot()
            && !model.isOneTable()
            && outbox.slots().stream().anyMatch(connector::mayRead);
    return (reads || connector.mayPoll(outbox.table()))
        && ConnectorModel.mayEqual(model.database(), url.database());
  }
}
