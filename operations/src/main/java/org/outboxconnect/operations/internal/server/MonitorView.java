package org.outboxconnect.operations.internal.server;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.Predicate;
import org.outboxconnect.monitor.internal.Checkup;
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
 * What the monitor would report about the database now. {@code status} and {@code doctor} ask it,
 * so that they name the condition for which the monitor has raised an alert.
 */
public final class MonitorView {

  /** What the commands say about the rules that need a history. */
  public static final String TRENDS =
      "Trends, such as a slot that is filling up: only the monitor has their history.";

  private final Reading<Checkup> checkup;

  private MonitorView(Reading<Checkup> checkup) {
    this.checkup = checkup;
  }

  /** Polls the database once. A failure does not throw; see {@link #failure}. */
  public static MonitorView of(Context context) {
    StoreUrl url = context.storeUrl();
    ServerAccess access =
        new ServerAccess(
            preferringPrimary(ServerAccess.withoutReserved(url.url())),
            Objects.toString(url.user(), ""),
            () -> Objects.toString(url.password(), ""));
    return new MonitorView(Checkup.of(access, context.terminal().clock()));
  }

  /** Chooses among several hosts as {@link PostgresDatabase} does. */
  private static String preferringPrimary(String url) {
    boolean hasSeveralHosts = url.matches("jdbc:postgresql://[^/?]*,.*");
    return hasSeveralHosts && !url.contains("targetServerType=")
        ? url + (url.contains("?") ? "&" : "?") + "targetServerType=preferPrimary"
        : url;
  }

  /** Why the poll has failed; empty if it has not. */
  public String failure() {
    return checkup.value().isPresent() ? "" : checkup.explanation();
  }

  /** The outboxes of the one-table setup whose slot is known. */
  public List<OutboxSample> oneTableOutboxes() {
    return outboxes(OutboxSample::isOneTable);
  }

  /** The qualified name of an outbox's table, as the commands print it. */
  public static String name(OutboxSample outbox) {
    return outbox.status() == null
        ? outbox.watch().schema() + "." + outbox.watch().table()
        : outbox.status().table();
  }

  /**
   * Returns the findings about some outboxes, their slots and their server that a command has not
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
                    .filter(outbox -> !isReported(found.kind(), name(outbox), reported))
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
      case CONNECTOR, CONSUMER -> false; // the commands read connectors and inboxes themselves
    };
  }

  /**
   * Whether the command has named this condition. If it has reported why an outbox delivers
   * nothing, the effects of that would only distract.
   */
  private boolean isReported(FindingKind kind, String table, Collection<Finding> reported) {
    return reported.stream()
        .filter(own -> own.subject().equals(table) || !isOutbox(own.subject()))
        .anyMatch(
            own ->
                own.rule().equals(kind.rule())
                    || (kind.isAboutDelivery() && isAboutDelivery(own.rule())));
  }

  private boolean isOutbox(String subject) {
    return !outboxes(outbox -> name(outbox).equals(subject)).isEmpty();
  }

  private static boolean isAboutDelivery(String rule) {
    return Arrays.stream(FindingKind.values())
        .anyMatch(kind -> kind.isAboutDelivery() && kind.rule().equals(rule));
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
