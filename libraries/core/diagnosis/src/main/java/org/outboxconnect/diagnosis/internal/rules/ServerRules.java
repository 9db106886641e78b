package org.outboxconnect.diagnosis.internal.rules;

import static org.outboxconnect.diagnosis.internal.rules.Action.text;
import static org.outboxconnect.diagnosis.internal.rules.Condition.DEAD_LETTERS;
import static org.outboxconnect.diagnosis.internal.rules.Condition.SERVER_UNREACHABLE;
import static org.outboxconnect.diagnosis.internal.rules.Condition.STATUS_UNKNOWN;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.diagnosis.internal.sample.DeadLetters;
import org.outboxconnect.diagnosis.internal.sample.Discovery;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.StandaloneTable;
import org.outboxconnect.diagnosis.internal.sample.WalSender;
import org.outboxconnect.diagnosis.internal.status.Human;
import org.outboxconnect.internal.standby.SynchronousStandbys;

/**
 * The monitor's rules for problems that concern neither a single slot nor a single outbox. They
 * report a server that is unreachable or partly unreadable, problems with synchronous standbys, and
 * the dead letters of consumers.
 */
public final class ServerRules {

  private ServerRules() {}

  /**
   * Diagnoses a server whose polls fail, with advice that depends on its setup.
   *
   * @param since the time since the last successful poll; null if there was none
   */
  public static Diagnosis unreachable(
      @Nullable String since, @Nullable Reading<?> failure, boolean isOneTable) {
    if (failure instanceof Reading.Unknown<?> unknown
        && unknown.reason() == Reading.Reason.NOT_REPLICATING) {
      // The server answers, but its MongoDB replica set has lost its majority. Report that as
      // SERVER_UNREACHABLE anyway, for two reasons. First, that kind of finding pages the person on
      // call. Second, while a server counts as unreachable, the monitor does not resolve the
      // server's other alerts. Those alerts should keep firing here too, because the monitor cannot
      // check at the moment whether their causes are gone.
      return Diagnosis.of(
          SERVER_UNREACHABLE,
          "The server answers, but its replica set has lost its majority (%s)"
              .formatted(unknown.detail()),
          new Action.Command(
              "Restore the members that ",
              "rs.status()",
              " shows as down or lagging. Commits and delivery then continue"));
    }
    return Diagnosis.of(
        SERVER_UNREACHABLE,
        "This server is not being monitored: no poll has succeeded %s (%s)"
            .formatted(
                since == null ? "yet" : "for " + since,
                failure == null ? "no response" : failure.explanation()),
        text("Check that the database is reachable from the monitor's host"),
        text("Check the monitor's URL, password and CA certificate"),
        isOneTable
            ? text("Until then, check the connector's state in Kafka Connect")
            : new Action.Outboxctl("Until then, check its outboxes with ", "status")
                .then(", giving the primary as --url"));
  }

  /** Reports the outbox tables of a one-table setup that no slot is known to relay. */
  public static Optional<Diagnosis> unpublishedTables(ServerSample sample) {
    return Optional.of(sample.unpublishedTables())
        .filter(tables -> !tables.isEmpty())
        .map(OneTableAdvice::unpublished);
  }

  /**
   * Reports that the monitor cannot see a database's outboxes or dead letters, and why.
   *
   * @param isCovered whether the monitor can do without this database's list of outboxes. That is
   *     the case if the monitor already watches outboxes of this database. It is also the case if
   *     this server is a standby, and the monitor watches a primary too
   * @param seesOutbox whether the monitor watches any outbox on any server
   */
  public static Optional<Diagnosis> unknown(
      ServerSample sample, boolean isCovered, boolean seesOutbox) {
    Discovery discovery = sample.discovery();
    Reading<Integer> outboxes = discovery.outboxes();
    if (outboxes.whyUnknown().equals(Optional.of(Reading.Reason.SCHEMA_OUTDATED))) {
      return Optional.of(
          Diagnosis.of(
              Condition.SCHEMA_OUTDATED,
              outboxes.explanation()
                  + ", so its events cannot be watched until outboxctl install has run",
              new Action.Outboxctl("Upgrade it with ", "install")
                  .see("docs/operations/upgrading.md")));
    } else if (outboxes.hasFailed() && outboxes instanceof Reading.Unknown<Integer> failure) {
      Action action =
          outboxes.isHidden()
              ? text(
                  "Run schema/admin/1_roles.sql, then grant %s to the monitor's login role. If the application owns the outbox, grant that role EXECUTE on outbox_read_status instead (docs/guides/embedded-relay.md#monitoring)"
                      .formatted(failure.detail()))
              : new Action.Sql(
                  "Check for a lock on an outbox table: ",
                  "SELECT relation::regclass, pid FROM pg_locks WHERE mode = 'AccessExclusiveLock'");
      return cannotTell(
              "outbox_status is unreadable (%s)".formatted(outboxes.explanation()), action)
          .map(found -> found.at(Severity.WARNING));
    } else if (discovery.installed() && outboxes.value().isEmpty() && !isCovered) {
      return cannotTell(
          outboxes.explanation(),
          text(
              sample.isStandby()
                  ? "Point the monitor at the primary"
                  : "Upgrade the schema (docs/operations/upgrading.md), or list the outboxes in the configuration file"));
    } else if (!sample.tablesWithoutSlot().isEmpty()) {
      return cannotTell(
          "no slot is known to relay %s, which has the columns of the one-table setup"
              .formatted(StandaloneTable.names(sample.tablesWithoutSlot())),
          text(
              "If it has a connector, add --connect instead of installing anything, because the connector's settings name the slot. If the slot is missing, repair the setup (docs/guides/one-table.md#repair-the-setup)"));
    } else if (discovery.elsewhere() != null && !seesOutbox) {
      return cannotTell(
          "this database has no outbox, but database [%s] seems to have one"
              .formatted(discovery.elsewhere()),
          text("Point the monitor at that database"));
    }
    return Diagnosis.of(
            STATUS_UNKNOWN,
            "Cannot tell whether consumers have dead letters: inbox_parked is unreadable (%s)"
                .formatted(discovery.deadLetters().explanation()),
            new Action.Sql(
                "If the login lacks it, grant pg_monitor to it. Otherwise, as the inbox's owner, grant USAGE on its schema, and run ",
                Installations.IN_EITHER_SCHEMA
                    + "GRANT SELECT (consumer, reason, parked_at) ON inbox_parked TO pg_monitor"))
        .when(discovery.deadLetters().hasFailed());
  }

  private static Optional<Diagnosis> cannotTell(String reason, Action action) {
    String cause = "Cannot tell whether events are waiting: " + reason;
    return Optional.of(new Diagnosis(STATUS_UNKNOWN, Severity.INFO, cause, List.of(action)));
  }

  /**
   * Diagnoses a primary that can choose, or has chosen, an outbox's connector as a synchronous
   * standby.
   */
  public static Optional<Diagnosis> synchronousStandby(ServerSample sample) {
    SynchronousStandbys standbys =
        new SynchronousStandbys(
            sample.around().knownSettings().text("synchronous_standby_names").orElse(""));
    List<SlotSample> slots =
        sample.slots().stream().filter(slot -> sample.outboxOf(slot.name()).isPresent()).toList();
    List<String> chosen =
        slots.stream()
            .filter(slot -> slot.sender().value().filter(WalSender::synchronous).isPresent())
            .map(SlotSample::name)
            .toList();
    return sample.isStandby() || slots.isEmpty()
        ? Optional.empty()
        : synchronousStandby(standbys, chosen);
  }

  /** Diagnoses the setting, given the slots whose connectors are synchronous standbys now. */
  public static Optional<Diagnosis> synchronousStandby(
      SynchronousStandbys standbys, List<String> chosen) {
    return Diagnosis.of(
            Condition.SYNCHRONOUS_STANDBY,
            (chosen.isEmpty()
                    ? "The connector does not stream its slot, which stops a one-table setup"
                    : SynchronousStandbys.IMPACT)
                + ": "
                + standbys.problem(chosen),
            new Action.Sql(
                "Find the names of the standbys: ",
                "SELECT application_name FROM pg_stat_replication JOIN pg_stat_activity USING (pid, application_name) WHERE datname IS NULL"),
            text("Then " + SynchronousStandbys.FIX))
        .at(chosen.isEmpty() ? Severity.WARNING : Severity.CRITICAL)
        .when(standbys.matchesConnector() || !chosen.isEmpty());
  }

  /** Diagnoses a primary whose commits wait for synchronous standbys that are missing or stuck. */
  public static Optional<Diagnosis> blockedCommits(ServerSample sample) {
    SynchronousStandbys standbys =
        new SynchronousStandbys(
            sample.around().knownSettings().text("synchronous_standby_names").orElse("unknown"));
    return Diagnosis.of(
            Condition.STANDBY_BLOCKS_COMMITS,
            SynchronousStandbys.BLOCKED_IMPACT + ": " + standbys.lack(),
            "To end the wait, " + SynchronousStandbys.BLOCKED_FIX)
        .when(sample.around().lacksStandbys().value().orElse(false));
  }

  /** Diagnoses the dead letters of one consumer. */
  public static Diagnosis deadLetters(DeadLetters rows, Commands commands) {
    String count = (rows.isEstimated() ? "at least " : "") + Human.several(rows.count(), "event");
    return Diagnosis.of(
        DEAD_LETTERS,
        "Consumer [%s] has not applied %s, dead-lettered or waiting behind a dead letter; the oldest is %s old"
            .formatted(rows.consumer(), count, Human.time(rows.oldest())),
        commands.forConsumer("List them: ", "dead-letters list", rows),
        commands.forConsumer(
            "Fix the handler or its data, then have the running consumer retry them: ",
            "dead-letters retry --all",
            rows));
  }
}
