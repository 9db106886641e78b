package org.outboxconnect.operations.internal.server;

import static java.util.Objects.requireNonNull;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.outboxconnect.diagnosis.internal.checkup.Checkup;
import org.outboxconnect.diagnosis.internal.observe.ServerPoller;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.status.ConnectorStatus;
import org.outboxconnect.diagnosis.internal.status.Look;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.internal.InboxAdmin;
import org.outboxconnect.storeadmin.internal.StoreUrl;

/**
 * One poll of the database and of Kafka Connect, judged by the monitor's rules. {@code status} and
 * {@code doctor} both report its findings, so they name the conditions for which the monitor
 * alerts.
 */
public final class Snapshot {

  /** What a single poll cannot check. */
  public static final String TRENDS =
      "Trends, such as a slot that is filling up: only the monitor has their history.";

  /** The conditions that the commands call errors although the monitor only warns of them. */
  private static final Set<Condition> STOPPING =
      Set.of(
          Condition.NO_CONSUMER,
          Condition.NO_RELAY,
          Condition.CONNECTOR_MISSING,
          Condition.CONNECTOR_STOPPED,
          Condition.EVENTS_PARKED,
          Condition.OLDEST_UNPUBLISHED_TOO_OLD);

  private final Context context;
  private final Cluster cluster;
  private final Look look;
  private final List<ConnectorStatus> connectors;
  private final List<org.outboxconnect.diagnosis.internal.status.Finding> found;

  /** Polls the database, and throws if that fails. */
  public Snapshot(Context context, Cluster cluster, Thresholds thresholds) {
    Checkup checkup = new Checkup(thresholds);
    Reading<Look> reading;
    try (ServerPoller poller =
        new ServerPoller(access(context.storeUrl()), List.of(), context.terminal().clock())) {
      context.schema().ifPresent(poller::restrictTo);
      reading = checkup.look(poller, cluster::bySlot);
    }
    if (reading instanceof Reading.Unknown<Look> failure) {
      String problem = "The status cannot be read: " + failure.explanation();
      throw failure.isUnreachable()
          ? CommandException.unreachable(problem, "")
          : CommandException.refused(problem, "");
    }
    this.context = context;
    this.cluster = cluster;
    this.look = reading.value().orElseThrow();
    this.connectors = cluster.statuses(look.sample());
    this.found = checkup.findings(look, connectors);
  }

  /** A URL with several hosts prefers the primary, as in {@link PostgresDatabase}. */
  private static ServerAccess access(StoreUrl given) {
    String url = ServerAccess.withoutReserved(given.url());
    if (url.matches("jdbc:postgresql://[^/?]*,.*") && !url.contains("targetServerType=")) {
      url += (url.contains("?") ? "&" : "?") + "targetServerType=preferPrimary";
    }
    return new ServerAccess(
        url, Objects.toString(given.user(), ""), () -> Objects.toString(given.password(), ""));
  }

  /** What the poll has read. */
  public ServerSample sample() {
    return look.sample();
  }

  /** Whether the findings include the state of this connector. */
  public boolean covers(Connector connector) {
    return connectors.stream().anyMatch(each -> each.connector().equals(connector.name()));
  }

  /**
   * Returns everything that is wrong, or could not be checked, except with the outboxes that are
   * not shown.
   */
  public List<Finding> findings(Predicate<OutboxSample> isShown) throws SQLException {
    List<Finding> all = new ArrayList<>();
    Set<OutboxSample> held = new HashSet<>();
    for (OutboxSample outbox : sample().outboxes().stream().filter(isShown).toList()) {
      boolean isLate = found.stream().anyMatch(each -> isLate(each, outbox));
      if (!outbox.slots().isEmpty()
          && all.addAll(
              new StandbySlots(context.database(), outbox.name(), outbox.slots())
                  .holding(isLate))) {
        held.add(outbox);
      }
      unchecked(outbox).map(each -> render(outbox.name(), each)).forEach(all::add);
    }
    for (org.outboxconnect.diagnosis.internal.status.Finding each : found) {
      List<OutboxSample> outboxes = outboxesOf(each);
      if (each.alerts() && (outboxes.isEmpty() || outboxes.stream().anyMatch(isShown))) {
        boolean isHeld = held.stream().anyMatch(outbox -> isLate(each, outbox));
        Finding entry = render(subject(each, outboxes), each.diagnosis());
        all.add(
            isHeld ? entry.withFix("first repair or remove the standby that it waits for") : entry);
      }
    }
    InboxAdmin inbox = context.store().inbox();
    if (inbox.isInstalled() && inbox.installation().isPresent()) {
      all.add(
          render(
              "inbox",
              Diagnosis.of(
                  Condition.SCHEMA_OUTDATED,
                  "The schema of the inbox is outdated: it lacks changes of this release",
                  "Upgrade it with `outboxctl install --inbox-only`")));
    }
    return all;
  }

  /** Returns the findings that do not alert yet. */
  public List<Finding> advice() {
    return found.stream()
        .filter(each -> !each.alerts())
        .map(each -> render(subject(each, outboxesOf(each)), each.diagnosis()))
        .toList();
  }

  private static boolean isLate(
      org.outboxconnect.diagnosis.internal.status.Finding finding, OutboxSample outbox) {
    return finding.kind() == Condition.OLDEST_UNPUBLISHED_TOO_OLD
        && finding.outbox() != null
        && finding.outbox().sample().equals(outbox);
  }

  /** Reports the parts of a one-table setup that could not be read. */
  private Stream<Diagnosis> unchecked(OutboxSample outbox) {
    Stream<String> gaps =
        cluster.of(outbox, sample()).stream()
            .flatMap(each -> cluster.unreadOffset(each.name()).stream())
            .map("Its connector was not checked for a possible gap: "::concat);
    Stream<String> rows =
        outbox.isOneTable() && outbox.kept().isEmpty() && !outbox.waiting().hasFailed()
            ? Stream.of("The rows that stayed were not counted: " + outbox.waiting().explanation())
            : Stream.empty();
    return Stream.concat(gaps, rows)
        .map(cause -> Diagnosis.of(Condition.STATUS_UNKNOWN, cause, "Remove that cause"));
  }

  private List<OutboxSample> outboxesOf(
      org.outboxconnect.diagnosis.internal.status.Finding finding) {
    return switch (finding.subject().type()) {
      case OUTBOX -> List.of(requireNonNull(finding.outbox()).sample());
      case SLOT -> sample().outboxesOf(finding.subject().name());
      case CONNECTOR ->
          sample().outboxes().stream()
              .filter(
                  outbox ->
                      cluster.of(outbox, sample()).stream()
                          .anyMatch(each -> each.name().equals(finding.subject().name())))
              .toList();
      case SERVER, CONSUMER -> List.of();
    };
  }

  /** Names the subject of a finding, as the commands always have. */
  private String subject(
      org.outboxconnect.diagnosis.internal.status.Finding finding, List<OutboxSample> outboxes) {
    String name = finding.subject().name();
    ConnectSample reader = sample().connectors().get(name);
    return switch (finding.subject().type()) {
      case SERVER -> sample().isPostgres() ? context.database().url().database() : "database";
      case CONSUMER -> name;
      case CONNECTOR -> "connector " + name;
      case OUTBOX -> outboxes.get(0).name();
      case SLOT -> {
        if (finding.kind() == Condition.TASK_FAILED && reader != null) {
          yield "connector " + reader.connector();
        }
        yield finding.kind() == Condition.NO_CONSUMER || outboxes.isEmpty()
            ? "slot " + name
            : outboxes.get(0).name();
      }
    };
  }

  /** Puts a diagnosis into the form in which the commands print findings. */
  public static Finding render(String subject, Diagnosis found) {
    return new Finding(
        found.severity() == Severity.CRITICAL || STOPPING.contains(found.kind()),
        found.kind().rule(),
        subject,
        found.cause(),
        "The monitor raises " + found.kind().alertName(),
        "%s (%s)".formatted(String.join(". ", found.actions()), found.kind().runbook()));
  }
}
