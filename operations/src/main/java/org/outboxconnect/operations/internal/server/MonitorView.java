package org.outboxconnect.operations.internal.server;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.monitor.internal.Checkup;
import org.outboxconnect.monitor.sample.Capture;
import org.outboxconnect.monitor.sample.OutboxSample;
import org.outboxconnect.monitor.sample.Reading;
import org.outboxconnect.monitor.verdict.Diagnosis;
import org.outboxconnect.monitor.verdict.FindingKind;
import org.outboxconnect.monitor.verdict.Severity;
import org.outboxconnect.monitor.watch.ServerAccess;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.StoreUrl;

/**
 * Applies the monitor's rules to the database once, and provides the findings that the monitor
 * would report. The commands {@code outboxctl status} and {@code outboxctl doctor} print these
 * findings. An operator who has received an alert from the monitor therefore finds the same
 * condition in the output of those commands.
 */
public final class MonitorView {

  /**
   * The note with which the commands tell the user that they have not checked the monitor's rules
   * for trends. The commands poll only once, so they lack the history that those rules need.
   */
  public static final String TRENDS =
      "Trends, such as a slot that is filling up: only the monitor has their history.";

  private final Reading<Checkup> checkup;

  private MonitorView(Reading<Checkup> checkup) {
    this.checkup = checkup;
  }

  /**
   * Polls the database once. If the poll fails, this method does not throw, and {@link #failure}
   * returns the reason.
   */
  public static MonitorView of(Context context) {
    return of(context, List.of());
  }

  /**
   * Polls the database once, like {@link #of(Context)}. The given connectors are needed for the
   * one-table setup, which has no registry. In that setup, the connector's settings show from which
   * slot the outbox's events are read.
   */
  public static MonitorView of(Context context, List<Connector> connectors) {
    Map<String, Capture> captures = new HashMap<>();
    for (Connector each : connectors) {
      ConnectorModel model = each.model();
      if (model.isDebezium()
          && !ConnectorModel.isReference(model.slot())
          && ConnectorModel.mayEqual(model.database(), context.database().url().database())) {
        captures.put(model.slot(), Capture.of(model));
      }
    }
    StoreUrl url = context.storeUrl();
    ServerAccess access =
        new ServerAccess(
            preferringPrimary(ServerAccess.withoutReserved(url.url())),
            Objects.toString(url.user(), ""),
            () -> Objects.toString(url.password(), ""));
    return new MonitorView(Checkup.of(access, captures, context.terminal().clock()));
  }

  /**
   * Makes a URL with several hosts prefer the primary, as {@link PostgresDatabase} does, unless the
   * URL already sets {@code targetServerType}.
   */
  private static String preferringPrimary(String url) {
    boolean hasSeveralHosts = url.matches("jdbc:postgresql://[^/?]*,.*");
    return hasSeveralHosts && !url.contains("targetServerType=")
        ? url + (url.contains("?") ? "&" : "?") + "targetServerType=preferPrimary"
        : url;
  }

  /**
   * Returns the reason why the poll of the database failed, or an empty string if the poll
   * succeeded.
   */
  public String failure() {
    return checkup.value().isPresent() ? "" : checkup.explanation();
  }

  /** The outboxes of the one-table setup whose slot is known. */
  public List<OutboxSample> oneTableOutboxes() {
    return outboxes(OutboxSample::isOneTable);
  }

  /** Describes each table that looks like a one-table outbox, but whose slot is not known. */
  public List<String> tablesWithoutSlot() {
    return checkup.value().stream()
        .flatMap(found -> found.look().sample().discovery().standaloneTables().stream())
        .filter(table -> outboxes(outbox -> table.isTableOf(outbox.watch())).isEmpty())
        .map(
            table ->
                "Table %s.%s has the columns of the one-table setup, but no slot is known to relay it. [Hint: if you use that setup, add --connect instead of installing anything; the connector's settings name the slot (docs/guides/one-table.md)]"
                    .formatted(table.schema(), table.table()))
        .toList();
  }

  /** The qualified name of an outbox's table, as the commands print it. */
  public static String name(OutboxSample outbox) {
    return outbox.status() == null
        ? outbox.watch().schema() + "." + outbox.watch().table()
        : outbox.status().table();
  }

  /**
   * Returns the monitor's findings about the given outboxes, their slots and their server. It
   * includes only warnings and critical findings, and leaves out those that the command has already
   * reported itself.
   *
   * @param tables the names of those outboxes
   * @param reported the command's own findings
   */
  public List<Finding> beyond(Collection<String> tables, Collection<Finding> reported) {
    List<OutboxSample> shown = outboxes(outbox -> tables.contains(name(outbox)));
    return checkup.value().stream()
        .flatMap(found -> found.findings().stream())
        .filter(found -> found.severity().compareTo(Severity.WARNING) >= 0)
        .filter(found -> !found.kind().isUnknown())
        .flatMap(
            found ->
                shown.stream()
                    .filter(outbox -> isAbout(found, outbox))
                    .limit(1)
                    .filter(outbox -> !isReported(found.kind(), outbox, reported))
                    .map(outbox -> convert(found, name(outbox))))
        .toList();
  }

  private List<OutboxSample> outboxes(Predicate<OutboxSample> filter) {
    return checkup.value().stream()
        .flatMap(found -> found.look().sample().outboxes().stream())
        .filter(filter)
        .toList();
  }

  private static boolean isAbout(
      org.outboxconnect.monitor.status.Finding found, OutboxSample outbox) {
    return switch (found.subject().type()) {
      case OUTBOX -> found.outbox() != null && found.outbox().sample().equals(outbox);
      case SLOT -> outbox.slots().contains(found.subject().name());
      case SERVER -> true;
      // Omit the monitor's findings about connectors and consumers, because status and doctor
      // check connectors and inboxes themselves.
      case CONNECTOR, CONSUMER -> false;
    };
  }

  /**
   * Whether the command's own findings already include this kind of finding, or a finding that is
   * its cause. Once the command has reported why an outbox delivers nothing, further findings about
   * the effects would only distract.
   */
  private boolean isReported(FindingKind kind, OutboxSample outbox, Collection<Finding> reported) {
    for (Finding own : reported) {
      boolean isShared = !isOutbox(own.subject());
      boolean isAboutThis =
          own.subject().equals(name(outbox)) || (isShared && belongsTo(outbox, own.subject()));
      if (own.rule().equals(kind.rule())
          ? isAboutThis || isShared
          : isAboutThis && explains(own.rule(), kind)) {
        return true;
      }
    }
    return false;
  }

  /**
   * Whether the subject of a finding, which is a slot or a connector, is known to belong to this
   * outbox. That is the case if the database has no other outbox, or if the subject is one of this
   * outbox's slots.
   */
  private boolean belongsTo(OutboxSample outbox, String subject) {
    return outboxes(any -> true).size() == 1
        || outbox.slots().stream().anyMatch(slot -> subject.equals("slot " + slot));
  }

  private boolean isOutbox(String subject) {
    return !outboxes(outbox -> name(outbox).equals(subject)).isEmpty();
  }

  private static boolean explains(String rule, FindingKind effect) {
    return Arrays.stream(FindingKind.values())
        .anyMatch(cause -> cause.rule().equals(rule) && cause.explains(effect));
  }

  private static Finding convert(org.outboxconnect.monitor.status.Finding found, String table) {
    return render(
        found.severity() == Severity.CRITICAL,
        table,
        found.diagnosis(),
        "The monitor raises " + found.kind().alertName());
  }

  /** Puts a diagnosis into the form in which the commands print findings. */
  static Finding render(boolean isError, String subject, Diagnosis found, String impact) {
    return new Finding(
        isError,
        found.kind().rule(),
        subject,
        found.cause(),
        impact,
        "%s (%s)".formatted(String.join(". ", found.actions()), found.kind().runbook()));
  }
}
