package org.outboxconnect.operations.internal.server;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.contract.internal.postgresql.PossibleGap;
import org.outboxconnect.diagnosis.internal.checkup.Checkup;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.rules.FindingKind;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.diagnosis.internal.sample.Capture;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.OutboxSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.status.Subject;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;
import org.outboxconnect.operations.internal.cli.CommandException;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.internal.StoreUrl;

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
    StoreUrl url = context.storeUrl();
    ServerAccess access =
        new ServerAccess(
            preferringPrimary(ServerAccess.withoutReserved(url.url())),
            Objects.toString(url.user(), ""),
            () -> Objects.toString(url.password(), ""));
    return new MonitorView(
        Checkup.of(access, bySlot(context, connectors), context.terminal().clock()));
  }

  /**
   * Selects the connector of each slot. Services that share a Connect cluster can use the same
   * names, so a connector that names this server takes precedence over those that only may use it.
   */
  private static Map<String, ConnectSample> bySlot(Context context, List<Connector> connectors) {
    Map<String, List<Connector>> readers = new TreeMap<>();
    for (Connector each : connectors) {
      ConnectorModel model = each.model();
      if (Capture.of(model) != null
          && !ConnectorModel.isReference(model.slot())
          && ConnectorModel.mayEqual(model.database(), context.database().url().database())) {
        readers.computeIfAbsent(model.slot(), slot -> new ArrayList<>()).add(each);
      }
    }
    Map<String, ConnectSample> samples = new HashMap<>();
    readers.forEach(
        (slot, possible) -> {
          List<Connector> certain =
              possible.stream().filter(each -> each.names(context.database().url())).toList();
          List<Connector> best = certain.isEmpty() ? possible : certain;
          boolean isKnown = best.size() == 1;
          if (!isKnown && best.stream().anyMatch(each -> each.model().isOneTable())) {
            context
                .output()
                .warning(
                    "Slot %s was not checked for a possible gap, because each of the connectors %s may read it. [Hint: name its connector with --connector]"
                        .formatted(slot, best));
          }
          samples.put(slot, sample(context, best.get(0), isKnown));
        });
    return samples;
  }

  /** Omits the connector's state, because the commands report that themselves. */
  private static ConnectSample sample(Context context, Connector connector, boolean readsGap) {
    PossibleGap gap = null;
    try {
      if (readsGap && connector.model().isOneTable()) {
        gap = context.connect().storedGap(connector).orElse(null);
      }
    } catch (CommandException failure) {
      context
          .output()
          .warning(
              "Connector %s was not checked for a possible gap. %s"
                  .formatted(connector, failure.toLine()));
    }
    return new ConnectSample(
        connector.name(),
        ConnectSample.UNKNOWN,
        List.of(),
        null,
        Set.of(),
        Capture.of(connector.model()),
        null,
        null,
        gap);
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

  /** Describes each outbox of the one-table setup whose rows that stayed cannot be counted. */
  public List<String> uncountedRows() {
    return oneTableOutboxes().stream()
        .filter(outbox -> outbox.kept().isEmpty())
        .map(
            outbox ->
                "The rows that stayed in %s were not counted: %s."
                    .formatted(name(outbox), outbox.waiting().explanation()))
        .toList();
  }

  /**
   * Describes each table that looks like a one-table outbox, but whose slot is not known. A table
   * that has a finding of its own is omitted.
   */
  public List<String> tablesWithoutSlot() {
    return checkup.value().stream()
        .map(found -> found.look().sample())
        .flatMap(
            sample ->
                sample.discovery().standaloneTables().stream()
                    .filter(table -> !sample.unpublishedTables().contains(table)))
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
   * includes only warnings, critical findings and an old snapshot that blocks vacuum, and leaves
   * out those that the command has already reported itself.
   *
   * @param tables the names of those outboxes
   * @param reported the command's own findings
   */
  public List<Finding> beyond(Collection<String> tables, Collection<Finding> reported) {
    List<OutboxSample> shown = outboxes(outbox -> tables.contains(name(outbox)));
    return checkup.value().stream()
        .flatMap(found -> found.findings().stream())
        .filter(
            found ->
                found.severity().compareTo(Severity.WARNING) >= 0
                    || found.kind() == FindingKind.VACUUM_BLOCKED)
        .filter(found -> !found.kind().isUnknown())
        .flatMap(found -> withSubject(found, shown, reported))
        .toList();
  }

  /** Converts a finding, unless it is about an outbox that is not shown, or is already reported. */
  private Stream<Finding> withSubject(
      org.outboxconnect.diagnosis.internal.status.Finding found,
      List<OutboxSample> shown,
      Collection<Finding> reported) {
    if (isAboutEmptyPublication(found)) {
      return Stream.of(convert(found, "slot " + found.subject().name()));
    } else if (found.kind() == FindingKind.PUBLICATION_WRONG
        && found.subject().type() == Subject.Type.SERVER) {
      // The finding names tables whose slot is unknown, so none of the shown outboxes is at fault.
      return shown.stream()
          .filter(OutboxSample::isOneTable)
          .limit(1)
          .map(any -> convert(found, "the database"));
    }
    return shown.stream()
        .filter(outbox -> isAbout(found, outbox))
        .limit(1)
        .filter(outbox -> !isReported(found.kind(), outbox, reported))
        .map(outbox -> convert(found, name(outbox)));
  }

  /** Whether the finding is about a one-table connector that has no outbox table left. */
  private boolean isAboutEmptyPublication(
      org.outboxconnect.diagnosis.internal.status.Finding found) {
    return found.kind() == FindingKind.PUBLICATION_WRONG
        && found.subject().type() == Subject.Type.SLOT
        && outboxes(outbox -> isAbout(found, outbox)).isEmpty();
  }

  private List<OutboxSample> outboxes(Predicate<OutboxSample> filter) {
    return checkup.value().stream()
        .flatMap(found -> found.look().sample().outboxes().stream())
        .filter(filter)
        .toList();
  }

  private static boolean isAbout(
      org.outboxconnect.diagnosis.internal.status.Finding found, OutboxSample outbox) {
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

  private static Finding convert(
      org.outboxconnect.diagnosis.internal.status.Finding found, String table) {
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
