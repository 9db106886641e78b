package org.outboxconnect.operations.internal.install;

import static java.util.Objects.requireNonNullElse;

import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.render.Rendered;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.PostgresDatabase;
import org.outboxconnect.operations.internal.server.Readers;
import org.outboxconnect.operations.internal.server.Roles;

/** Plans the steps of {@code install} for an outbox's relay: its login, slots and connectors. */
final class RelaySetup {

  private final Control control;
  private final ConnectorOptions options;
  private final Adoption adoption;
  private final boolean printSql;
  private final boolean storesPassword;
  private final @Nullable Boolean testEvent;
  private @Nullable Proof proof;

  RelaySetup(
      Control control,
      ConnectorOptions options,
      Adoption adoption,
      boolean printSql,
      boolean storesPassword,
      @Nullable Boolean testEvent) {
    this.control = control;
    this.options = options;
    this.adoption = adoption;
    this.printSql = printSql;
    this.storesPassword = storesPassword;
    this.testEvent = testEvent;
  }

  void plan(Plan plan, OutboxSetup setup, Roles roles) throws SQLException {
    Context context = plan.context();
    Target target = setup.target;
    Deployment deployment = deployment(context, target);
    boolean creates = deployment != null && deployment.createsConnector();
    boolean isNewRelay = creates || adoption.move().isPresent();
    boolean hasLogin = target.current().hadSlot() || Readers.hasPoller(context.database());
    Login login = new Login(plan, options, target.relay(), roles, !printSql);
    planLogin(plan, login, deployment, hasLogin);
    if (deployment == null
        ? !hasLogin
            && !target.inUse()
            && (adoption.isRequested() || mayRefuseDdl(context.database()))
            && wouldCarryBytes(target)
        : isNewRelay && deployment.carriesBytes()) {
      setup.planBinary();
    }
    if (deployment == null || creates) {
      options.explicitTopics.topics().ifPresent(setup::planTopics);
    }
    if (adoption.isRequested()) {
      // The adoption forwards the inserts of the user's own table to this outbox. Plan it before
      // the step that creates the slot. If the database refuses the adoption, the command then
      // stops without leaving behind an unused slot that retains WAL.
      setup.planAdoption(adoption, printSql);
    }
    setup.planSlots(adoption);
    if (deployment != null) {
      deployment.plan(plan, login);
      setup.upgrade.planResume(deployment.connectors, adoption.move().orElse(null));
    }
    planProof(plan, target, deployment);
  }

  /** Plans the login and the connector of a one-table setup. */
  void planOneTable(Plan plan, Target target) throws SQLException {
    Deployment deployment = deployment(plan.context(), target);
    Login login = new Login(plan, options, Relay.CDC, null, !printSql);
    boolean hasLogin = !target.planned().slots(plan.context().database(), "true").isEmpty();
    planLogin(plan, login, deployment, hasLogin);
    if (deployment != null) {
      deployment.plan(plan, login);
    }
    planProof(plan, target, deployment);
  }

  private @Nullable Deployment deployment(Context context, Target target) throws SQLException {
    return context.hasConnect() && !printSql
        ? new Deployment(context, options, target, adoption.move().orElse(null))
        : null;
  }

  private void planLogin(Plan plan, Login login, @Nullable Deployment deployment, boolean hasLogin)
      throws SQLException {
    if (deployment != null) {
      deployment.planLogin(login, storesPassword);
    } else if (!(hasLogin || login.exists())
        || options.databaseSettings().containsKey("database.user")) {
      login.plan(null, null);
    } else if (login.isPasswordGiven()) {
      login.plan(login.existingRole(), null);
      plan.warn(
          "Without --connect, no connector gets the password. Change it there too, and restart the connector.");
    }
  }

  private void planProof(Plan plan, Target target, @Nullable Deployment deployment) {
    if (deployment != null) {
      boolean creates = deployment.createsConnector();
      proof = new Proof(control, target, deployment.connectors);
      proof.plan(plan, requireNonNullElse(testEvent, creates));
      if (creates) {
        KafkaNeeds.note(plan, deployment.connectors, requireNonNullElse(testEvent, true));
      }
    } else if (Boolean.TRUE.equals(testEvent)) {
      plan.warn("No test event is written, because that needs --connect.");
    }
    if (deployment == null && !target.inUse()) {
      plan.warn(
          "No connector is created. Unless you deploy one yourself, such as with Strimzi or config render, run install again with --connect."
              + (target.relay() == Relay.POLLING
                  ? " An embedded relay or outboxctl relay needs none."
                  : ""));
    }
  }

  /** Whether {@code --test-event} is given, but the applied plan has delivered no such event. */
  boolean hasSkippedRequestedEvent() {
    return Boolean.TRUE.equals(testEvent) && (proof == null || !proof.hasDeliveredEvent());
  }

  /**
   * Whether a connector with this command's options could publish binary payloads and tombstones.
   * The method checks the configuration that {@code outboxctl config render} would print for those
   * options.
   */
  private boolean wouldCarryBytes(Target target) {
    return render(target, Map.of()).stream().allMatch(each -> each.model().carriesBytes());
  }

  /**
   * Whether a PostgreSQL event trigger could refuse the DDL with which a new relay lets the write
   * functions accept binary payloads. If so, {@code install} runs that DDL in advance.
   *
   * <p>Without {@code --connect}, the user may deploy another relay than {@code install} expects.
   * To take that risk only where necessary, this method ignores a trigger that merely audits DDL.
   */
  private static boolean mayRefuseDdl(PostgresDatabase database) throws SQLException {
    return database.holds(
        """
        SELECT true FROM pg_event_trigger JOIN pg_proc ON pg_proc.oid = evtfoid
        WHERE evtenabled <> 'D' AND starts_with(evtevent, 'ddl_command')
          AND (evttags IS NULL OR evttags && '{CREATE FUNCTION, COMMENT}')
          AND prosrc ~* '[[:<:]]raise(?![[:space:]]+(debug|log|info|notice|warning))'
        """);
  }

  List<Rendered> render(Target target, Map<String, String> defaults) {
    return options.render(target.relay(), options.name(target.relay()), target.planned(), defaults);
  }
}
