package org.outboxconnect.operations.internal.status;

import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.diagnosis.internal.rules.FindingKind;
import org.outboxconnect.operations.internal.cli.ExitCode;
import org.outboxconnect.operations.internal.cli.Output;
import org.outboxconnect.operations.internal.server.Failing;
import org.outboxconnect.operations.internal.server.MonitorView;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.internal.InboxAdmin;
import org.outboxconnect.storeadmin.internal.OutboxAdmin;
import org.outboxconnect.storeadmin.internal.RelayStatus;
import org.outboxconnect.storeadmin.internal.StoreAdminException;

/**
 * The table rows and the problems that {@code outboxctl status} prints for any database. A problem
 * is reported either as a <i>finding</i>, which changes the exit code, or as <i>advice</i>, which
 * does not.
 */
final class StatusReport {

  private static final String DELAYED = FindingKind.OLDEST_UNPUBLISHED_TOO_OLD.rule();
  private static final String ONE_TABLE = "one_table";

  /** The number of pending rows up to which PostgreSQL's {@code outbox_status} counts exactly. */
  private static final long EXACT_PENDING_ROWS = 10_000;

  /**
   * The database schema that the findings being added are about. A database can have Outbox Connect
   * installed in several schemas, so a suggested command may have to name the schema. Each finding
   * is stored with the current value of this field. If the finding's hint suggests a command, the
   * report adds the stored schema to that command. The field is null if the commands need no
   * schema.
   */
  @Nullable String schema;

  private final List<Note> findings = new ArrayList<>();
  private final List<Finding> reported = new ArrayList<>();
  private final List<Finding> advice = new ArrayList<>();
  private final List<OutboxRow> outboxes = new ArrayList<>();
  private final List<BacklogRow> backlogs = new ArrayList<>();
  private final List<ConsumerRow> consumers = new ArrayList<>();

  /** A finding, and the schema of the installation that it is about. */
  private record Note(String text, @Nullable String schema) {}

  record OutboxRow(
      String outbox,
      String relay,
      List<String> connectors,
      List<String> instances,
      @Nullable Duration delay,
      @Nullable Long pending,
      long parked,
      long quarantined,
      @Nullable String problemCode,
      @Nullable Long tableBytes) {}

  record ConsumerRow(String consumer, long deadLetters, Instant oldest, boolean estimated) {}

  /**
   * The rows that wait in an outbox. A number is null if the store or its schema does not report
   * it.
   *
   * @param tableBytes the size of the table, with its indexes and partitions
   */
  record Backlog(@Nullable Long pending, @Nullable Long tableBytes, boolean isParkedEstimated) {}

  /**
   * The parts of an outbox's status that are not exact because of a large backlog. Such a row is
   * only information, and does not count as a finding.
   *
   * @param estimated the columns of {@link OutboxRow} that are estimates
   */
  record BacklogRow(String outbox, List<String> estimated) {}

  private void addEstimates(String outbox, Backlog backlog) {
    List<String> estimated = new ArrayList<>();
    Long pending = backlog.pending();
    if (backlog.tableBytes() != null && pending != null && pending > EXACT_PENDING_ROWS) {
      estimated.add("pending");
    }
    if (backlog.isParkedEstimated()) {
      estimated.add("parked");
    }
    if (!estimated.isEmpty()) {
      backlogs.add(new BacklogRow(outbox, estimated));
    }
  }

  void note(String subject, String problem, String hint) {
    findings.add(new Note(subject + ": " + new Hinted(problem, hint).message(), schema));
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
        add(Failing.of(backlog));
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

  /** Finds the backlog of an outbox. */
  interface Backlogs {
    Backlog of(String outbox, RelayStatus status) throws SQLException;
  }

  /**
   * Extends the findings of an outbox with causes that are specific to one kind of store, such as a
   * PostgreSQL standby that holds back the slot.
   */
  interface Causes {
    List<Finding> explain(String outbox, List<Finding> found) throws SQLException;
  }

  void addOutboxes(
      List<OutboxAdmin> all,
      @Nullable Duration maxDelay,
      Connectors connectors,
      Backlogs sizes,
      Causes causes)
      throws SQLException {
    List<RelayStatus> states = all.stream().map(OutboxAdmin::status).toList();
    for (int i = 0; i < all.size(); i++) {
      String name = all.get(i).name();
      RelayStatus status = states.get(i);
      // If this outbox has no relay but another outbox has one, treat this outbox as an unused
      // spare, and do not report its missing relay. A spare is normal, because the migrations
      // always create the table named "outbox", even where only other outboxes are used.
      boolean isSpare = !status.isSetUp() && states.stream().anyMatch(RelayStatus::isSetUp);
      Backlog backlog = sizes.of(name, status);
      addEstimates(name, backlog);
      outboxes.add(
          new OutboxRow(
              name,
              status.relay(),
              isSpare ? List.of() : connectors.of(name),
              status.instanceNames(),
              status.relayDelay() == null
                  ? null
                  : status.relayDelay().truncatedTo(ChronoUnit.MILLIS),
              backlog.pending(),
              status.parked().count(),
              status.quarantined(),
              status.problemCode(),
              backlog.tableBytes()));
      List<Finding> found = causes.explain(name, Failing.of(name, status, maxDelay));
      found.forEach(this::add);
      if (status.relayDelay() == null && !isSpare) {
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
      if (found.stream().noneMatch(each -> each.rule().equals(DELAYED))) {
        Failing.blockingError(name, status).ifPresent(this::add);
      }
    }
  }

  /**
   * Adds the problems that the monitor's rules detect, except those that this command has already
   * found itself. The added problems are advice instead of findings, so they do not change the exit
   * code.
   *
   * @param hasOwnDelayLimit whether the user has given {@code --max-delay}. That option replaces
   *     the monitor's threshold, so the delays that the monitor's rules report are then left out
   */
  void addAdvice(MonitorView monitor, boolean hasOwnDelayLimit) {
    monitor.beyond(outboxes.stream().map(OutboxRow::outbox).toList(), reported).stream()
        .filter(found -> !(hasOwnDelayLimit && found.rule().equals(DELAYED)))
        .forEach(advice::add);
  }

  /**
   * Adds an outbox of the one-table setup. Only the monitor's rules can diagnose such an outbox.
   *
   * @param stayed the number of rows that stayed in its table; null if they cannot be counted
   */
  void addOneTable(String name, List<String> connectors, @Nullable Long stayed) {
    outboxes.add(
        new OutboxRow(name, ONE_TABLE, connectors, List.of(), null, stayed, 0, 0, null, null));
  }

  /**
   * Turns the advice into findings, which change the exit code, unless it is about an outbox of a
   * full installation. Only the monitor's rules find the problems of the one-table setup.
   */
  void promoteOneTableAdvice() {
    List<String> installed =
        outboxes.stream()
            .filter(row -> !row.relay().equals(ONE_TABLE))
            .map(OutboxRow::outbox)
            .toList();
    List<Finding> promoted =
        advice.stream().filter(found -> !installed.contains(found.subject())).toList();
    promoted.forEach(this::add);
    advice.removeAll(promoted);
  }

  void advise(Finding finding) {
    advice.add(finding);
  }

  /**
   * Whether any outbox is relayed through a slot. If so, the report says that it has not checked
   * trends, such as a slot that is filling up.
   */
  private boolean hasSlots() {
    return outboxes.stream().anyMatch(row -> List.of("cdc", "one_table").contains(row.relay()));
  }

  boolean isEmpty() {
    return outboxes.isEmpty();
  }

  /**
   * Prints the tables and the findings, and returns the exit code.
   *
   * @param unchecked a remark about what was not checked, which is appended to the message "Nothing
   *     needs attention." If it is null, that message is not printed at all
   */
  ExitCode print(Output output, @Nullable String unchecked) {
    List<String> lines =
        findings.stream().map(note -> output.advice(note.text(), note.schema())).toList();
    output.table("outboxes", outboxes);
    output.table("backlogs", backlogs);
    output.table("consumers", consumers);
    output.field("findings", lines);
    output.field("unchecked_trends", hasSlots());
    advice.forEach(found -> output.warning(found.subject() + ": " + found.message()));
    if (!output.isJson()) {
      if (hasSlots()) {
        output.message("Not checked. " + MonitorView.TRENDS);
      }
      lines.forEach(output::message);
      if (findings.isEmpty() && advice.isEmpty() && unchecked != null) {
        output.message(
            outboxes.isEmpty() ? "No dead letters." : "Nothing needs attention." + unchecked);
      }
    }
    return findings.isEmpty() ? ExitCode.OK : ExitCode.FINDINGS;
  }
}
