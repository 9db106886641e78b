package org.outboxconnect.operations.internal.install;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.internal.url.DatabaseUrl;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Readers;
import org.outboxconnect.operations.internal.server.Registry;

/**
 * Chooses the outbox that {@code outboxctl install} works on. One installation can have several
 * outbox tables.
 */
final class OutboxChoice {

  private static final String QUALIFY =
      """
      SELECT coalesce(
        (SELECT format('%I.%I', nspname, relname) FROM pg_class JOIN pg_namespace ON pg_namespace.oid = relnamespace
         JOIN pg_attribute ON attrelid = pg_class.oid AND attname = 'position' AND attidentity <> ''
         WHERE pg_class.oid = to_regclass(name)),
        format('%I.%I', coalesce(parts[cardinality(parts) - 1], ?), parts[cardinality(parts)]))
      FROM (VALUES (?)) AS given (name), parse_ident(name) AS parts
      """;

  private OutboxChoice() {}

  /**
   * Returns the outbox that the options select. It resolves the table's name in the user's search
   * path, and then sets the search path to the installation's schema. Call it before anything else
   * has changed the search path.
   */
  static Outbox selected(Plan plan, Migrations migrations, ConnectorOptions options)
      throws SQLException {
    PostgresDatabase database = plan.context().database();
    String table = named(database, migrations, options);
    plan.useSchema(migrations.schema());
    return select(plan.context(), Registry.all(database), table, home(database, migrations));
  }

  static String home(PostgresDatabase database, Migrations migrations) throws SQLException {
    return requireNonNull(
        database.text("SELECT format('%I.outbox', ?::text)", migrations.schema()));
  }

  static @Nullable String named(
      PostgresDatabase database, Migrations migrations, ConnectorOptions options)
      throws SQLException {
    return options.table == null
        ? null
        : database.text(QUALIFY, migrations.schema(), options.table);
  }

  private static List<Outbox> ofNamedConnector(Context context, List<Outbox> outboxes)
      throws SQLException {
    String name = context.connectorName().orElse(null);
    if (name == null) {
      return List.of();
    }
    List<Connector> named =
        context.connectors().stream().filter(each -> each.hasName(name)).toList();
    DatabaseUrl url = context.database().url();
    return outboxes.stream()
        .filter(outbox -> !Readers.relaying(outbox, url, named).isEmpty())
        .toList();
  }

  static Outbox select(Context context, List<Outbox> outboxes, @Nullable String table, String home)
      throws SQLException {
    List<Outbox> inUse = outboxes.stream().filter(Outbox::isInUse).toList();
    List<Outbox> ofConnector =
        table == null && inUse.size() > 1 ? ofNamedConnector(context, inUse) : List.of();
    List<String> used =
        (ofConnector.isEmpty() ? inUse : ofConnector).stream().map(Outbox::table).toList();
    String name =
        table != null ? table : used.isEmpty() || used.contains(home) ? home : used.get(0);
    return outboxes.stream()
        .filter(outbox -> outbox.table().equals(name))
        .findFirst()
        .orElse(Outbox.unregistered(name));
  }
}
