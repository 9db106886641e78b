package org.outboxconnect.operations.internal.server;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.storeadmin.OutboxAdmin;
import org.outboxconnect.storeadmin.StoreAdmin;
import picocli.CommandLine.Option;

/** The mixin of a command that works on registered outboxes. */
public final class OutboxOption {

  @Option(
      names = "--outbox",
      paramLabel = "TABLE",
      order = 80,
      description = "The outbox table, if the database has several.")
  private @Nullable String name;

  /** Creates the option. */
  public OutboxOption() {}

  /** Whether {@code --outbox} is given. */
  public boolean isGiven() {
    return name != null;
  }

  /** The named outbox, or all. */
  public List<Outbox> all(PostgresDatabase database) throws SQLException {
    return Registry.find(database, name);
  }

  /** Like {@link #all}, but empty for a database that has no outbox, such as a consumer's. */
  public List<Outbox> allIfInstalled(PostgresDatabase database) throws SQLException {
    // Every version has outbox_marks, so one that needs an upgrade is not overlooked.
    return name == null && database.locate("outbox_marks").isEmpty() ? List.of() : all(database);
  }

  /** The named outbox, or the only one. */
  public Outbox one(PostgresDatabase database) throws SQLException {
    List<Outbox> all = all(database);
    if (all.size() > 1) {
      throw CommandException.usage(
          "The database has several outboxes", "add --outbox with one of " + Registry.tables(all));
    }
    return all.get(0);
  }

  /** The named outbox of another store, or all. */
  public List<OutboxAdmin> all(StoreAdmin store) {
    List<OutboxAdmin> found = allIfInstalled(store);
    if (found.isEmpty()) {
      throw CommandException.refused(
          "The database has no outbox", "check --url, or run outboxctl install");
    }
    return found;
  }

  /** The same, but empty for a store without any. */
  public List<OutboxAdmin> allIfInstalled(StoreAdmin store) {
    if (name != null && !store.outbox(name).isInstalled()) {
      throw CommandException.usage(
          "The database has no outbox [%s]".formatted(name),
          "choose one of %s, or run outboxctl install --outbox".formatted(store.outboxes()));
    }
    return (name == null ? store.outboxes() : List.of(name)).stream().map(store::outbox).toList();
  }

  /** The named outbox of another store, or the only one. */
  public OutboxAdmin one(StoreAdmin store) {
    List<OutboxAdmin> all = all(store);
    if (all.size() > 1) {
      throw CommandException.usage(
          "The database has several outboxes", "add --outbox with one of " + store.outboxes());
    }
    return all.get(0);
  }
}
