package org.outboxconnect.operations.internal.status;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.monitor.verdict.FindingKind;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.server.MonitorView;
import org.outboxconnect.operations.internal.server.Rules;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.InboxAdmin;
import org.outboxconnect.storeadmin.OutboxAdmin;
import org.outboxconnect.storeadmin.StoreAdminException;

/** The rows and findings that {@code status} prints for any database. */
final class StatusReport {

  /**
   * The {@code --schema} option that is appended to the commands in hints; empty if none is needed.
   */
  String schemaOption = "";

  private final List<String> findings = new ArrayList<>();
  private final List<Finding> reported = new ArrayList<>();
  private final List<Finding> advice = new ArrayList<>();
  private final List<OutboxRow> outboxes = new ArrayList<>();
  private final List<CopiesRow> copies = new ArrayList<>();
  private final List<BacklogRow> backlogs = new ArrayList<>();
  private final List<ConsumerRow> consumers = new ArrayList<>();

  record OutboxRow(
      String outbox,
      String relay,
      List<String> connectors,
      List<String> instances,
      @Nullable Duration delay,
      long fallback,
      long parked,
      long quarantined,
      @Nullable String problemCode) {}

  record ConsumerRow(String consumer, long deadLetters, Instant oldest, boolean estimated) {}

  /**
   * An outbox whose writers are storing safety copies. This is not a finding: if the relay is
   * behind, its delay is one already.
   */
  record CopiesRow(String outbox, Instant safetyCopiesSince) {}

  void addCopies(String outbox, Instant since) {
    copies.add(new CopiesRow(outbox, since));
  }

  /**
   * The parts of an outbox's status that are not exact because of a large backlog. This is not a
   * finding.
   *
   * @param estimated the columns of {@link OutboxRow} that are estimates
   * @param unfinishedCheck a problem code that has not been ruled out yet
   */
  record BacklogRow(String outbox, List<String> estimated, @Nullable String unfinishedCheck) {}

  void addBacklog(BacklogRow backlog) {
    if (!backlog.estimated.isEmpty() || backlog.unfinishedCheck != null) {
      backlogs.add(backlog);
    }
  }

  void note(String subject, String problem, String hint) {
    findings.add(
        subject
            + ": "
            + new Hinted(
                    problem,
                    hint.replaceAll(
                        "(`outboxctl [^`]*)`", "$1" + Matcher.quoteReplacement(schemaOption) + "`"))
                .message());
  }

  void add(Finding finding) {
    reported.add(finding);
    note(finding.subject(), finding.problem(), finding.fix());
  }

  void addInbox(InboxAdmin inbox) {
    try {
      for (InboxAdmin.Backlog backlog :
          inbox.isInstalled() ? inbox.backlogs() : List.<InboxAdmin.Backlog>of()) {
        consumers.add(
            new ConsumerRow(
                backlog.consumer(),
                backlog.deadLetters(),
                backlog.oldest(),
                backlog.isEstimated()));
        add(Rules.of(backlog));
      }
    } catch (StoreAdminException e) {
      if (e.kind() != StoreAdminException.Kind.REFUSED) {
        throw e;
      }
      note("inbox", e.problem(), e.hint());
    }
  }

  /** Finds the connectors of an outbox. */
  interface Connectors {
    List<String> of(String outbox) throws SQLException;
  }

  /** Adds the causes that only one kind of store has to the findings of an outbox. */
  interface Causes {
    List<Finding> explain(String outbox, List<Finding> found) throws SQLException;
  }

  void addOutboxes(
      List<OutboxAdmin> all, @Nullable Duration maxDelay, Connectors connectors, Causes causes)
      throws SQLException {
    List<OutboxAdmin.Status> states = all.stream().map(OutboxAdmin::status).toList();
    for (int i = 0; i < all.size(); i++) {
      String name = all.get(i).name();
      OutboxAdmin.Status status = states.get(i);
      OutboxAdmin.Relay relay = status.relay();
      // The migrations always create table outbox, also where only other outboxes are used.
      boolean isSpare =
          !relay.isSetUp() && states.stream().anyMatch(other -> other.relay().isSetUp());
      outboxes.add(
          new OutboxRow(
              name,
              relay.kind(),
              isSpare ? List.of() : connectors.of(name),
              status.instances().stream().map(Object::toString).toList(),
              relay.reportsProgress() ? status.delay().truncatedTo(ChronoUnit.MILLIS) : null,
              relay.fallbackRows(),
              status.parked(),
              relay.quarantined(),
              relay.problemCode()));
      List<Finding> found = causes.explain(name, Rules.of(name, status, maxDelay));
      found.forEach(this::add);
      if (!relay.reportsProgress() && !isSpare) {
        note(
            name,
            "The delay is unknown, because no relay reports its progress",
            "run `outboxctl doctor`");
      }
      if (all.get(i).isReplaying()) {
        note(
            name,
            "A replay is running or was interrupted",
            "run `outboxctl replay --resume --outbox %s`".formatted(TerminalText.shellWord(name)));
      }
      String error = Rules.blockingError(status);
      if (error != null && found.stream().noneMatch(each -> each.rule().equals(Rules.DELAYED))) {
        add(
            new Finding(
                false,
                FindingKind.PUBLISH_ERRORS.rule(),
                name,
                "The last publish error was: " + error,
                "Events wait",
                "if it names an event, see `outboxctl parked show ID`; otherwise check the brokers and topics: run `outboxctl doctor`, which needs --bootstrap-server for that"));
      }
    }
  }

  /**
   * Adds what only the monitor's rules find. It is advice, so that the exit code stays as in
   * earlier releases.
   *
   * @param hasOwnDelayLimit whether {@code --max-delay} replaces the monitor's threshold
   */
  void addAdvice(MonitorView monitor, boolean hasOwnDelayLimit) {
    monitor.beyond(outboxes.stream().map(OutboxRow::outbox).toList(), reported).stream()
        .filter(found -> !(hasOwnDelayLimit && found.rule().equals(Rules.DELAYED)))
        .forEach(advice::add);
  }

  /** Adds an outbox of the one-table setup, which only the monitor's rules can diagnose. */
  void addOneTable(String name, List<String> connectors) {
    outboxes.add(new OutboxRow(name, "one_table", connectors, List.of(), null, 0, 0, 0, null));
  }

  /** Turns the advice into findings, which change the exit code. */
  void promoteAdvice() {
    advice.forEach(this::add);
    advice.clear();
  }

  void advise(Finding finding) {
    advice.add(finding);
  }

  boolean isEmpty() {
    return outboxes.isEmpty();
  }

  /**
   * Prints the tables and the findings, and returns the exit code.
   *
   * @param unchecked the text that follows the message that nothing needs attention; null omits
   *     that message
   */
  ExitCode print(Output output, @Nullable String unchecked) {
    findings.replaceAll(output::advice);
    output.table("outboxes", outboxes);
    output.table("safety_copies", copies);
    output.table("backlogs", backlogs);
    output.table("consumers", consumers);
    output.field("findings", findings);
    advice.forEach(found -> output.warning(found.subject() + ": " + found.message()));
    if (!output.isJson()) {
      findings.forEach(output::message);
      if (findings.isEmpty() && advice.isEmpty() && unchecked != null) {
        output.message(
            outboxes.isEmpty() ? "No dead letters." : "Nothing needs attention." + unchecked);
      }
    }
    return findings.isEmpty() ? ExitCode.OK : ExitCode.FINDINGS;
  }
}
