package org.outboxconnect.operations.internal.recover;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Registry;
import org.outboxconnect.operations.internal.server.SlotDrop;
import org.outboxconnect.operations.internal.server.Sql;
import org.outboxconnect.schema.internal.OutboxProblem;

/**
 * Replaces a publication whose name no connector can use, such as a name with capitals.
 *
 * <p>Renaming the publication would not work. When PostgreSQL decodes a change, it looks the
 * publication up in the catalog as it was when the change was written, and the new name did not
 * exist then. This class therefore drops the slot, and creates a publication with the new name. The
 * connector sends the undelivered events from the table.
 */
final class PublicationChange {

  private static final String KEY = "publication.name";

  /**
   * Finds those of the given publications that do not belong to an outbox. A publication belongs to
   * an outbox if it contains a table named {@code outbox_heartbeat}, and is not defined {@code FOR
   * ALL TABLES}. The heartbeat table can be in any schema, because installations in several schemas
   * can share a publication.
   */
  private static final String FOREIGN =
      """
      SELECT pubname FROM pg_publication AS publication WHERE pubname = ANY (?::name[]) AND (puballtables OR NOT EXISTS (
        SELECT FROM pg_publication_tables WHERE pubname = publication.pubname AND tablename = 'outbox_heartbeat'))
      """;

  private final Context context;
  private final PostgresDatabase database;
  private final @Nullable String newName;

  /**
   * The outboxes that move to the new publication. They include outboxes that the user has not
   * selected, but that share the slot of a selected outbox.
   */
  private final List<Outbox> moved = new ArrayList<>();

  PublicationChange(Context context, List<Diagnosis> diagnoses, @Nullable String newName)
      throws SQLException {
    this.context = context;
    this.database = context.database();
    this.newName = newName;
    List<Outbox> unusable =
        diagnoses.stream()
            .map(diagnosis -> diagnosis.outbox)
            .filter(names -> !Outbox.isUsablePublication(names.publication()))
            .toList();
    if (unusable.isEmpty()) {
      requireUnchanged(diagnoses);
      return;
    }
    check(unusable);
    for (Outbox outbox : Registry.all(database)) {
      if (outbox.slots().equals(unusable.get(0).slots())
          && outbox.publication().equals(unusable.get(0).publication())
          && outbox.usesSlot()) {
        moved.add(outbox);
      }
    }
  }

  /**
   * Rejects the option {@code --publication} of {@code outboxctl recover} when all publication
   * names are usable, and there is therefore nothing to replace. However, the option is accepted if
   * an outbox already uses the publication that the option names. A run of {@code recover} can be
   * interrupted after it has replaced the publication, and the user must then be able to repeat the
   * same command.
   */
  private void requireUnchanged(List<Diagnosis> diagnoses) {
    if (newName != null
        && diagnoses.stream().noneMatch(each -> each.outbox.publication().equals(newName))) {
      throw CommandException.usage(
          "--publication replaces only a name that no connector can use", "omit it");
    }
  }

  private void check(List<Outbox> unusable) throws SQLException {
    Outbox old = unusable.get(0);
    if (newName == null) {
      throw Outbox.unusablePublication(
          old.publication(), new OutboxProblem("publication_name", "").remedy());
    } else if (unusable.stream().anyMatch(other -> !other.slots().equals(old.slots()))) {
      throw CommandException.usage(
          "Several slots need a new publication", "choose one of their outboxes with --outbox");
    }
    Outbox wanted = replaced(old).requireUsablePublication();
    String taken = database.text(FOREIGN, wanted.publications());
    if (taken != null
        || database.holds(
            "SELECT true FROM outbox_registry WHERE publication_name = ? AND slot_name <> ? AND publication_name IN (SELECT pubname FROM pg_publication)",
            newName,
            old.slot())) {
      throw CommandException.refused(
          "Publication [%s] exists and does not belong to %s".formatted(newName, old.table()),
          "choose another name");
    }
  }

  private Outbox replaced(Outbox names) {
    return newName == null || Outbox.isUsablePublication(names.publication())
        ? names
        : names.with(names.slot(), newName, names.shards());
  }

  /**
   * Whether the connector is configured with a publication name that no connector can use, such as
   * a name with capitals.
   */
  static boolean affects(Connector connector) {
    String name = connector.model().publication();
    return !name.contains("${") && !Outbox.isUsablePublication(name);
  }

  /**
   * Plans to drop the slots, and to create the new publication. The caller must then plan to
   * recreate the slots.
   */
  void planOutboxes(Plan plan, Control control) throws SQLException {
    if (moved.isEmpty()) {
      return;
    }
    Outbox old = moved.get(0);
    new SlotDrop(control, old).plan(plan);
    plan.step(
        "Register and create publication %s. Publication %s stays: drop it unless something else reads it"
            .formatted(newName, old.publication()),
        this::register);
  }

  /**
   * Registers and creates the new publication. All outboxes that share the slot are updated in one
   * transaction, so that a failure cannot leave some of them with the previous publication name.
   */
  private void register() throws SQLException {
    List<String> statements = new ArrayList<>(List.of("BEGIN"));
    for (Outbox outbox : moved) {
      statements.add(
          "SELECT outbox_create(name[1], name[2], publication_name => %s::text) FROM parse_ident(%s) AS name"
              .formatted(Sql.literal(replaced(outbox).publication()), Sql.literal(outbox.table())));
      statements.addAll(Sql.files(outbox.table(), "admin/2_publication.sql"));
    }
    statements.add("COMMIT");
    Sql.run(context, statements);
  }

  /**
   * Plans to set the new publication name in the stopped connectors. These steps must follow the
   * creation of the new slot, because Connect validates the changed settings against that slot.
   */
  void planConnectors(Plan plan, List<Diagnosis> diagnoses) {
    Map<String, Map<String, String>> configs = new LinkedHashMap<>();
    for (Diagnosis diagnosis : diagnoses) {
      Outbox names = replaced(diagnosis.outbox);
      for (Connector connector : diagnosis.readers.confirmed()) {
        int shard = names.slots().indexOf(connector.model().slot());
        if (affects(connector) && shard >= 0) {
          Map<String, String> config = new LinkedHashMap<>(connector.config());
          config.put(KEY, names.publications().get(shard));
          configs.put(connector.name(), config);
        }
      }
    }
    configs.forEach((name, config) ->
        plan.step(
            "Set %s of connector %s to %s".formatted(KEY, name, config.get(KEY)),
            () -> context.connect().call("PUT", ConnectorModel.path(name) + "/config", config)));
    if (!moved.isEmpty()) {
      plan.warn(
          "Set %s to %s wherever else a connector of this slot is configured, such as in a KafkaConnector."
              .formatted(KEY, newName));
    }
  }
}
