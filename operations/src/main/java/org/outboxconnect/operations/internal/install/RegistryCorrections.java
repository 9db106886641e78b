package org.outboxconnect.operations.internal.install;

import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.ChangeOptions;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.schema.internal.admin.PostgresAdmin;

/** Makes the registry match the database, before {@code install} plans anything else from it. */
record RegistryCorrections(
    ChangeOptions change, ConnectorOptions options, boolean printSql, boolean storesPassword) {

  /**
   * The repairs that an existing installation may need before {@code install} plans its other
   * steps. They run in this order, and each repair can be planned only after the previous repair
   * has been applied. {@link Registration} plans all three.
   *
   * <p>{@code OWNERS} gives the tables and functions the same owner, if their owners differ. {@code
   * RESTORE} registers the outboxes again if a TRUNCATE of all tables has emptied the registry.
   * {@code DETACH} registers a new slot name if this database is a copy whose registry still names
   * the slot of the original database.
   */
  private enum Correction {
    OWNERS,
    RESTORE,
    DETACH
  }

  /**
   * Plans and applies each {@link Correction} that is needed. Returns false if a correction was
   * shown but not applied, as with {@code --dry-run} or {@code --print-sql}. The caller then has to
   * stop, because the remaining steps of {@code install} can be planned only after the correction
   * has been applied.
   */
  boolean apply(Context context, Migrations migrations, @Nullable String path) throws Exception {
    for (Correction correction : Correction.values()) {
      Plan plan = new Plan(context);
      switch (correction) {
        case OWNERS -> {
          plan.useSchema(migrations.schema());
          new PostgresAdmin(context.database()).requireOriginalSchema();
          Registration.planOwners(plan);
        }
        case RESTORE -> {
          plan.useSchema(migrations.schema());
          Registration.planRestore(plan);
        }
        case DETACH -> {
          Registration.planDetach(plan, OutboxChoice.selected(plan, migrations, options), options);
          if (!plan.isEmpty() && context.hasConnect() && !printSql) {
            // The copy gets a new connector, so refuse now instead of after this correction.
            Deployment.requirePasswordSource(options, storesPassword);
          }
        }
      }
      if (!plan.isEmpty() && (printSql || !change.apply(plan))) {
        context
            .output()
            .warning("Further steps follow once this is done, when you run install again.");
        if (printSql) {
          context.output().verbatim(plan.script());
        }
        return false;
      }
      context.database().text("SELECT set_config('search_path', ?, false)", path);
    }
    return true;
  }
}
