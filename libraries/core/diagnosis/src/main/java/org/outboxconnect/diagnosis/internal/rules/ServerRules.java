package org.outboxconnect.diagnosis.internal.rules;

import static org.outboxconnect.contract.internal.TerminalText.shellWord;
import static org.outboxconnect.diagnosis.internal.rules.FindingKind.DEAD_LETTERS;
import static org.outboxconnect.diagnosis.internal.rules.FindingKind.SERVER_UNREACHABLE;
import static org.outboxconnect.diagnosis.internal.rules.FindingKind.STATUS_UNKNOWN;
import static org.outboxconnect.diagnosis.internal.rules.OutboxRules.when;

import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.postgresql.Installations;
import org.outboxconnect.diagnosis.internal.sample.DeadLetters;
import org.outboxconnect.diagnosis.internal.sample.Discovery;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.sample.WalSender;
import org.outboxconnect.internal.standby.SynchronousStandbys;

/**
 * The monitor's rules for problems that concern neither a single slot nor a single outbox. They
 * report a server that is unreachable or partly unreadable, problems with synchronous standbys, and
 * the dead letters of consumers.
 */
public final class ServerRules {

  private static final String CANNOT_TELL = "Cannot tell whether events are waiting: ";

  private ServerRules() {}

  /**
   * Diagnoses a server whose polls fail.
   *
   * @param since the time since the last successful poll; null if there was none
   */
  public static Diagnosis unreachable(@Nullable String since, @Nullable Reading<?> failure) {
    return unreachable(since, failure, false);
  }

  /**
   * Diagnoses a server whose polls fail, with advice that depends on whether the server has the
   * one-table setup. That setup consists of only an outbox table, a publication and a slot.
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
          Severity.CRITICAL,
          "The server answers, but its replica set has lost its majority (%s)"
              .formatted(unknown.detail()),
          "Restore the members that `rs.status()` shows as down or lagging. Commits and delivery then continue");
    }
    return Diagnosis.of(
        SERVER_UNREACHABLE,
        Severity.CRITICAL,
        "This server is not being monitored: no poll has succeeded %s (%s)"
            .formatted(
                since == null ? "yet" : "for " + since,
                failure == null ? "no response" : failure.explanation()),
        "Check that the database is reachable from the monitor's host",
        "Check the monitor's URL, password and CA certificate",
        isOneTable
            ? "Until then, check the connector's state in Kafka Connect"
            : "Until then, check its outboxes with `outboxctl status`, giving the primary as --url");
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
      Discovery discovery, boolean standby, boolean isCovered, boolean seesOutbox) {
    Reading<Integer> outboxes = discovery.outboxes();
    if (outboxes.hasFailed() && outboxes instanceof Reading.Unknown<Integer> failure) {
      return when(
          true,
          STATUS_UNKNOWN,
          Severity.WARNING,
          CANNOT_TELL + "outbox_status is unreadable (%s)".formatted(outboxes.explanation()),
          outboxes.isHidden()
              ? "Run schema/admin/1_roles.sql, then grant %s to the monitor's login role. If the application owns the outbox, grant that role EXECUTE on outbox_read_status instead (docs/guides/embedded-relay.md#monitoring)"
                  .formatted(failure.detail())
              : "Check for a lock on an outbox table: `SELECT relation::regclass, pid FROM pg_locks WHERE mode = 'AccessExclusiveLock'`");
    } else if (discovery.installed() && outboxes.value().isEmpty() && !isCovered) {
      return when(
          true,
          STATUS_UNKNOWN,
          Severity.INFO,
          CANNOT_TELL + outboxes.explanation(),
          standby
              ? "Point the monitor at the primary"
              : "Upgrade the schema (docs/operations/upgrading.md), or list the outboxes in the configuration file");
    } else if (discovery.elsewhere() != null && !seesOutbox) {
      return when(
          true,
          STATUS_UNKNOWN,
          Severity.INFO,
          CANNOT_TELL
              + "this database has no outbox, but database [%s] seems to have one"
                  .formatted(discovery.elsewhere()),
          "Point the monitor at that database");
    }
    return when(
        discovery.deadLetters().hasFailed(),
        STATUS_UNKNOWN,
        Severity.INFO,
        "Cannot tell whether consumers have dead letters: inbox_parked is unreadable (%s)"
            .formatted(discovery.deadLetters().explanation()),
        "As the inbox's owner, grant USAGE on its schema, and run `%sGRANT SELECT (consumer, reason, parked_at) ON inbox_parked TO pg_monitor`"
            .formatted(Installations.IN_EITHER_SCHEMA));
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
    return when(
        !sample.isStandby()
            && !slots.isEmpty()
            && (standbys.matchesConnector() || !chosen.isEmpty()),
        FindingKind.SYNCHRONOUS_STANDBY,
        chosen.isEmpty() ? Severity.WARNING : Severity.CRITICAL,
        (chosen.isEmpty() ? "Commits may stall, and reach no replica" : SynchronousStandbys.IMPACT)
            + ": "
            + standbys.problem(chosen),
        "Find the names of the standbys: `SELECT application_name FROM pg_stat_replication JOIN pg_stat_activity USING (pid, application_name) WHERE datname IS NULL`",
        "Then " + SynchronousStandbys.FIX);
  }

  /** Diagnoses a primary whose commits wait for synchronous standbys that are missing or stuck. */
  public static Optional<Diagnosis> blockedCommits(ServerSample sample) {
    SynchronousStandbys standbys =
        new SynchronousStandbys(
            sample.around().knownSettings().text("synchronous_standby_names").orElse("unknown"));
    return when(
        sample.around().lacksStandbys().value().orElse(false),
        FindingKind.STANDBY_BLOCKS_COMMITS,
        Severity.CRITICAL,
        SynchronousStandbys.BLOCKED_IMPACT + ": " + standbys.lack(),
        "To end the wait, " + SynchronousStandbys.BLOCKED_FIX);
  }

  /**
   * Diagnoses the dead letters of one consumer. {@code count} is their number, and {@code age} is
   * the age of the oldest dead letter. Both are already formatted for the message.
   */
  public static Diagnosis deadLetters(
      DeadLetters rows, String count, String age, Commands commands) {
    String options = " --consumer " + shellWord(rows.consumer()) + commands.inSchema(rows.schema());
    return Diagnosis.of(
        DEAD_LETTERS,
        Severity.WARNING,
        "Consumer [%s] has not applied %s, dead-lettered or waiting behind a dead letter; the oldest is %s old"
            .formatted(rows.consumer(), count, age),
        "List them: " + commands.outboxctl("dead-letters list" + options),
        "Fix the handler or its data, then have the running consumer retry them: "
            + commands.outboxctl("dead-letters retry --all" + options));
  }
}
