package org.outboxconnect.operations.internal.install;

import static java.util.Objects.requireNonNull;
import static org.outboxconnect.operations.internal.render.ConnectorOptions.PASSWORD;
import static org.outboxconnect.operations.internal.render.ConnectorOptions.TASKS;

import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.render.ConnectorOptions;
import org.outboxconnect.operations.internal.render.Presets;
import org.outboxconnect.operations.internal.render.Relay;
import org.outboxconnect.operations.internal.render.Rendered;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.Readers;

/** Decides which connectors {@code install} creates, upgrades or keeps. */
final class Deployment {

  private static final String CLASS = "connector.class";
  static final String CDC_SOURCE = "org.outboxconnect.connect.OutboxCdcSource";

  /** The connectors with the settings that they will have once the plan is applied. */
  final List<Rendered> connectors = new ArrayList<>();

  private final Context context;
  private final ConnectorOptions options;
  private final Target target;
  private final Worker worker;
  private final @Nullable OneTableMove move;
  private final List<Connector> all;
  private final Readers readers;
  private final List<Connector> existing = new ArrayList<>();
  private final Map<String, String> defaults = new LinkedHashMap<>();

  /** The database settings, such as the password, that the plan changes in existing connectors. */
  private final Map<String, String> changes = new LinkedHashMap<>();

  private boolean rereadsSecret;

  Deployment(Context context, ConnectorOptions options, Target target, @Nullable OneTableMove move)
      throws SQLException {
    this.move = move;
    this.context = context;
    this.options = options;
    this.target = target;
    this.worker = new Worker(context, target.relay());
    this.all = context.connect().connectors();
    defaults.putAll(ConnectorOptions.addressOf(context.database()));
    Predicate<Connector> hasAddress = options.hasWorkerAddress(context.database());
    Readers found =
        options.isOneTable
            ? Readers.ofOneTable(context, target.planned(), all, hasAddress)
            : Readers.of(context, target.planned(), all, hasAddress);
    if (move != null) {
      found = new Readers(List.of(move.connector()), List.of());
    }
    this.readers =
        found.filter(each -> each.model().isPolling() == (target.relay() == Relay.POLLING));
    if (readers.confirmed().size() < found.confirmed().size() && target.relay() == Relay.CDC) {
      throw CommandException.refused(
          "A polling connector reads " + target.planned().table(),
          "follow docs/operations/switching-relays.md");
    }
    selectExisting();
    check();
  }

  /**
   * Selects the connectors that count as this outbox's existing relay.
   *
   * <p>A connector is <i>unconfirmed</i> if its settings fit this outbox but could also refer to
   * another database; see {@link Readers}. An unconfirmed connector counts as the existing relay
   * only if the database shows that a relay is at work: a slot of this outbox is active, or a
   * polling relay is connected. {@code install} never changes an unconfirmed connector, even if it
   * counts as the existing relay.
   */
  private void selectExisting() throws SQLException {
    boolean isPolling = target.relay() == Relay.POLLING;
    boolean isRead =
        isPolling
            ? Readers.hasPoller(context.database())
            : !target.planned().slots(context.database(), "active").isEmpty();
    if (isRead
        || isPolling
        || target.inUse()
        || move != null
        || target.takesLeftoverSlot(context.database())) {
      existing.addAll(readers.confirmed());
    }
    if (isRead) {
      existing.addAll(readers.unconfirmed());
    }
  }

  private List<Rendered> render() {
    return options.render(
        target.relay(),
        context.connectorName().orElse(options.name(target.relay())),
        target.planned(),
        defaults);
  }

  private Optional<Connector> existing(Rendered wanted) {
    String slot = wanted.config().getOrDefault("slot.name", "");
    return existing.stream().filter(each -> each.mayRead(slot)).findFirst();
  }

  private void check() throws SQLException {
    for (Connector reader : readers.confirmed()) {
      if (!existing.contains(reader)
          || reader.config().values().stream()
              .noneMatch(value ->
                  value.matches("org\\.outboxconnect\\..*|OutboxCdcSource|PollingOutboxSource"))) {
        throw CommandException.refused(
            "Connector [%s] is configured for the same slot or table, but is not this outbox's relay"
                .formatted(reader),
            "delete it if it is the previous relay; otherwise choose other names with --name");
      }
    }
    if (options.isOneTable) {
      requireOnlyOneTableConnectors();
    } else if (move == null && target.relay() == Relay.CDC) {
      requireNoOneTableConnector();
    }
    if (!options.isOneTable && target.relay() == Relay.CDC) {
      ReaderCheck.refuse(ReaderCheck.outdatedPlugin(context).stream().toList());
    }
    requireNameIsHonored();
    if (move != null) {
      worker.requirePlugin(CDC_SOURCE);
    }
    List<String> active = target.planned().slots(context.database(), "active");
    for (Rendered wanted : render()) {
      if (existing(wanted).isEmpty()) {
        requireUnused(wanted, active);
      }
    }
  }

  private boolean isMoved(Connector connector) {
    return move != null && move.connector().name().equals(connector.name());
  }

  private void requireNoOneTableConnector() {
    List<Connector> found = OneTableMove.onSlotOf(context, target.planned());
    if (!found.isEmpty()) {
      throw CommandException.refused(
          "Slot [%s] belongs to the one-table connector %s"
              .formatted(target.planned().slot(), found),
          "to move that connector to the full installation, name its table with --adopt; to keep that setup, add --one-table");
    }
  }

  private void requireOnlyOneTableConnectors() {
    for (Connector each : existing) {
      if (!each.model().isOneTable()) {
        throw CommandException.refused(
            "Connector [%s] reads slot [%s], but its class is not OneTableOutboxSource"
                .formatted(each, target.planned().slot()),
            "to keep that connector, omit --connect; otherwise " + Target.OTHER_NAME);
      }
    }
  }

  /** Refuses a name that neither the outbox's existing connector nor its slot has. */
  private void requireNameIsHonored() {
    String name = options.givenName().orElse(null);
    if (name != null
        && context.connectorName().isEmpty()
        && !createsConnector()
        && existing.stream().noneMatch(each -> each.hasName(name))
        && !options.identifier(target.relay()).equals(target.planned().slot())) {
      throw CommandException.refused(
          "%s already has the connector %s, so --name %s would have no effect"
              .formatted(target.planned().table(), existing, name),
          "omit --name to use that connector, or give this service an outbox of its own with --outbox");
    }
  }

  private void requireUnused(Rendered wanted, List<String> activeSlots) {
    wanted.requireUsableNames();
    String prefix = wanted.config().get("topic.prefix");
    for (Connector other : all) {
      if (other.name().equals(wanted.name())
          || (other.model().readsSlot()
              && other.model().setting("topic.prefix", "").equals(prefix))) {
        throw CommandException.refused(
            "Connector [%s] already has the name or topic.prefix [%s], and nothing shows that it relays this outbox"
                .formatted(other, wanted.name()),
            "choose another name with --name; if it is this outbox's, confirm that with --connector");
      }
    }
    if (activeSlots.contains(wanted.config().get("slot.name"))) {
      throw CommandException.refused(
          "Slot [%s] is read by a connector that is not in this Connect cluster"
              .formatted(wanted.config().get("slot.name")),
          "check --connect, or omit it");
    }
    worker.requirePlugin(requireNonNull(wanted.config().get(CLASS)));
    if (wanted.model().hasOutboxConverter()) {
      worker.requirePlugin(Connector.CONVERTER);
    }
  }

  boolean createsConnector() {
    return render().stream().anyMatch(wanted -> existing(wanted).isEmpty());
  }

  /**
   * Whether all of the outbox's connectors, both existing and new, can publish binary payloads and
   * tombstones.
   */
  boolean carriesBytes() {
    return render().stream()
        .map(wanted -> existing(wanted).map(this::modelAfterMove).orElse(wanted.model()))
        .allMatch(ConnectorModel::carriesBytes);
  }

  private ConnectorModel modelAfterMove(Connector connector) {
    return isMoved(connector) ? onCdcSource(connector).model() : connector.model();
  }

  /**
   * Plans the login role with which the connectors connect to the database. If a connector is
   * created for an additional shard, it uses the same login role as the existing connectors.
   *
   * @param storesPassword whether the user allows a new connector to contain the password itself
   */
  void planLogin(Login login, boolean storesPassword) throws SQLException {
    changes.putAll(options.databaseSettings());
    if (existing.isEmpty() || (createsConnector() && readers.confirmed().isEmpty())) {
      requirePasswordSource(options, storesPassword);
      defaults.putAll(login.plan(null, all));
      return;
    }
    ConnectorModel current = existing.get(0).model();
    String user = changes.getOrDefault("database.user", current.setting("database.user", ""));
    String password = changes.getOrDefault(PASSWORD, current.settings().getOrDefault(PASSWORD, ""));
    boolean isOtherUser = !user.equals(current.setting("database.user", ""));
    if (login.isPasswordGiven() || isOtherUser) {
      requireConfirmed(existing.get(0));
      if (ConnectorModel.isReference(user)) {
        throw Login.unknownRole();
      } else if (!login.isPasswordGiven()
          && !ConnectorModel.isReference(password)
          && !options.needsNoPassword()
          && !ConnectorOptions.hasAuthenticationPlugin(current.settings())) {
        throw CommandException.usage(
            "Connector [%s] has the password of another role".formatted(existing.get(0)),
            "put that of %s into %s".formatted(user, Login.VARIABLE));
      }
      String given = requireNonNull(login.plan(user, null).get(PASSWORD));
      rereadsSecret = ConnectorModel.isReference(password);
      password = rereadsSecret ? password : given;
      changes.put(PASSWORD, password);
    } else if (move != null && ConnectorModel.isReference(user)) {
      throw CommandException.usage(
          "A config provider supplies the login role of connector [%s], and that role needs further privileges"
              .formatted(move.connector()),
          "name it with --db-user");
    } else if (move != null
        || (target.takesLeftoverSlot(context.database()) && !ConnectorModel.isReference(user))) {
      // The connector remains from a one-table setup, or from an installation whose schema was
      // dropped. Its login role therefore lacks the group role of this installation.
      login.plan(user, null);
    }
    current.settings().entrySet().stream()
        .filter(setting -> setting.getKey().matches("driver\\..*|database\\.ssl.*"))
        .forEach(setting -> defaults.put(setting.getKey(), setting.getValue()));
    defaults.put("database.user", user);
    defaults.put(PASSWORD, password);
  }

  /**
   * Refuses unless the options say where a new connector gets its password. The command does not
   * choose a reference itself, because Connect does not report a worker's config providers.
   */
  static void requirePasswordSource(ConnectorOptions options, boolean storesPassword) {
    if (!storesPassword
        && !options.databaseSettings().containsKey(PASSWORD)
        && !options.needsNoPassword()) {
      throw CommandException.usage(
          "The new connector needs a reference to its database password, because Connect's REST API shows a password in the configuration to everyone who can reach it",
          "give the workers a config provider and the password, as in docs/guides/security.md#secrets, put the same password into %s, and add a reference such as --db-password-ref '%s'; to store the password itself, add --store-password"
              .formatted(Login.VARIABLE, Presets.of(Relay.CDC, List.of()).get(PASSWORD)));
    }
  }

  private void requireConfirmed(Connector connector) {
    if (!readers.confirmed().contains(connector)) {
      throw CommandException.refused(
          readers.doubt(), "to change it, confirm it with --connector " + connector.name());
    }
  }

  void plan(Plan plan, Login login) {
    for (Rendered wanted : render()) {
      Optional<Connector> found = existing(wanted);
      if (found.isPresent()) {
        Rendered result = planExisting(plan, found.get());
        connectors.add(result);
        if (rereadsSecret || !result.config().equals(found.get().config())) {
          Control.requireFenceable(found.get());
          worker.precheck(result, login.setsPassword());
        }
        continue;
      }
      Map<String, String> config = wanted.config();
      TopicReplicas.applyTo(config, context, options);
      omitIdleStandby(config);
      worker.precheck(wanted, login.setsPassword());
      connectors.add(wanted);
      plan.step(
          "Have the worker validate connector %s, and create it. It connects to %s:%s/%s as %s; --db-host and --db-port change the address"
              .formatted(
                  wanted.name(),
                  config.get("database.hostname"),
                  config.get("database.port"),
                  config.get("database.dbname"),
                  config.get("database.user")),
          () ->
              context
                  .connect()
                  .call(
                      "POST",
                      "/connectors",
                      worker.validated(wanted, options::failWhereParkingCannotWork)));
    }
  }

  private Rendered planExisting(Plan plan, Connector connector) {
    Rendered result = withOptions(connector);
    boolean isDebezium = connector.model().isDebezium();
    if (isMoved(connector) || (isDebezium && readers.confirmed().contains(connector))) {
      result = planMove(plan, connector);
    } else if (isDebezium) {
      plan.warn(readers.doubt() + ". If it does, add --connector to move it to OutboxCdcSource.");
    } else {
      planSettings(plan, connector, result);
    }
    warnOfUnusedTopicPattern(plan, result);
    if (!options.sets(TASKS)
        && result.model().setting(TASKS, "").equals("2")
        && connector.model().setting(TASKS, "").equals("1")) {
      plan.note(
          "Connector %s gets a standby task, and needs two more database connections. To keep one task, remove the key with --set tasks.max="
              .formatted(connector));
    }
    return result;
  }

  private Rendered planMove(Plan plan, Connector connector) {
    Rendered result = onCdcSource(connector);

    plan.step(
        "Move connector %s to OutboxCdcSource%s, with its offsets and other settings"
                .formatted(connector, result.model().carriesBytes() ? " and OutboxConverter" : "")
            + (isMoved(connector) ? ", and resume it" : ""),
        isMoved(connector) ? () -> updateAndResume(result) : () -> update(result));
    if (isMoved(connector) && result.model().parks()) {
      plan.note(
          "Connector %s will park an event that it cannot send, instead of failing."
              .formatted(connector));
    }
    return result;
  }

  private Rendered withOptions(Connector connector) {
    Rendered result = Rendered.copyOf(connector);
    result.config().putAll(changes);
    options.applySettings(result.config());
    if (readers.confirmed().contains(connector)) {
      chooseTasks(result.config());
    }
    return result;
  }

  /**
   * Chooses the tasks of an existing connector. A second task that it already has stays, because an
   * exactly-once worker fences all earlier tasks when their number changes.
   */
  private void chooseTasks(Map<String, String> config) {
    boolean hadOneTask = "1".equals(config.get(TASKS));
    options.chooseTasks(config);
    if (hadOneTask) {
      omitIdleStandby(config);
    }
  }

  /**
   * Leaves a connector one task on an exactly-once worker. A standby cannot take over there, and
   * both tasks fail if Kafka does not allow its transactional ID.
   */
  private void omitIdleStandby(Map<String, String> config) {
    if (!options.sets(TASKS)
        && "2".equals(config.get(TASKS))
        && new ConnectorModel(config).supportsStandby()
        && worker.acceptsExactlyOnce(requireNonNull(config.get(CLASS)))) {
      config.put(TASKS, "1");
    }
  }

  /** Returns the settings with which a connector of another class runs as OutboxCdcSource. */
  private Rendered onCdcSource(Connector connector) {
    Rendered result = withOptions(connector);
    moveToCdcSource(result, worker, options.sets("value.converter"));
    chooseTasks(result.config());
    if (isMoved(connector)) {
      OneTableMove.complete(result.config(), Presets.of(Relay.CDC, List.of()), options);
    }
    return result;
  }

  /** Changes the settings of a connector of another class, so that it runs as OutboxCdcSource. */
  static void moveToCdcSource(Rendered result, Worker worker, boolean keepsConverter) {
    // Remove the table filters, Debezium's guardrail.* settings and the heartbeat query, because
    // OutboxCdcSource does not need them. If these settings stayed, OutboxCdcSource would ignore
    // most of them, but a table filter could do harm. If the filter excluded an outbox that is
    // added later, OutboxCdcSource would reject the configuration.
    result
        .config()
        .keySet()
        .removeIf(key ->
            key.matches(
                "(table|schema)\\.(in|ex)clude\\.list|guardrail\\..*|heartbeat\\.action\\.query"));
    worker.requirePlugin(CDC_SOURCE);
    result.config().put(CLASS, CDC_SOURCE);
    if (result.model().setting("value.converter", "").endsWith("StringConverter")
        && !keepsConverter
        && worker.hasPlugin(Connector.CONVERTER)) {
      // Switch to OutboxConverter. For JSON payloads, it writes the same records as
      // StringConverter, so consumers see no change.
      result.config().put("value.converter", Connector.CONVERTER);
    }
  }

  /**
   * Warns that {@code --topic-pattern} does not apply to an existing connector. The connector keeps
   * its topics, because sending an aggregate's later events to another topic would break their
   * order.
   */
  private void warnOfUnusedTopicPattern(Plan plan, Rendered connector) {
    Map<String, String> wanted = options.topicSettings(target.relay());
    if (connector.config().entrySet().containsAll(wanted.entrySet())) {
      return;
    }
    List<String> flags = new ArrayList<>();
    wanted.forEach((key, value) -> flags.add("--set '%s=%s'".formatted(key, value)));
    plan.warn(
        "Connector %s keeps its topic names, because --topic-pattern applies only to a new connector. To send later events to other topics, add %s"
            .formatted(connector.name(), String.join(" ", flags)));
  }

  private void planSettings(Plan plan, Connector connector, Rendered result) {
    if (result.config().equals(connector.config()) && !rereadsSecret) {
      plan.note(
          "Connector %s exists and keeps its settings. Only --set, --explicit-topics, the --db options and a new password change them; --preset does not."
              .formatted(connector));
      if (!connector.model().carriesBytes() && !connector.model().isDebezium()) {
        plan.note(
            "For binary payloads and tombstones, add --set value.converter=" + Connector.CONVERTER);
      }
    } else {
      requireConfirmed(connector);
      Set<String> removed = new TreeSet<>(ConnectorModel.split(connector.model().explicitTopics()));
      removed.removeAll(ConnectorModel.split(result.model().explicitTopics()));
      if (!removed.isEmpty()) {
        plan.note(
            "Connector %s will no longer list %s, so sends to those topics will fail."
                .formatted(connector, removed));
      }
      Set<String> keys = new TreeSet<>(result.config().keySet());
      keys.addAll(connector.config().keySet());
      keys.removeIf(key -> Objects.equals(result.config().get(key), connector.config().get(key)));
      plan.step(
          keys.isEmpty()
              ? "Check that connector %s can log in with its secret, and restart it"
                  .formatted(connector)
              : "Change %s of connector %s, which restarts it"
                  .formatted(String.join(", ", keys), connector),
          () -> update(result));
      if (connector.ownState().equals("UNASSIGNED")) {
        plan.warn(
            "Connector %s is UNASSIGNED, so its tasks keep their settings until Connect gives it a worker."
                .formatted(connector));
      }
    }
  }

  private void updateAndResume(Rendered connector) throws Exception {
    worker.replace(connector, options::failWhereParkingCannotWork);
    requireNonNull(move).control().resumeAndAwait(connector.name());
  }

  private void update(Rendered connector) throws Exception {
    worker.replace(connector, config -> {});
    if (rereadsSecret) {
      context
          .connect()
          .call("POST", ConnectorModel.path(connector.name()) + "/restart?includeTasks=true", null);
    }
    Duration patience = Duration.ofSeconds(30);
    new Control(context, patience).statusAfterRestart(connector.name(), patience);
  }
}
