package org.outboxconnect.monitor.internal.page.view;

import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.Human;
import org.outboxconnect.diagnosis.internal.status.Incident;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerOutbox;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.diagnosis.internal.status.SlotStatus;
import org.outboxconnect.diagnosis.internal.status.Subject;

/**
 * Provides the data that the HTML template of the status page shows. The page shows a server, an
 * outbox or a slot as OK only if a recent poll has confirmed that state.
 */
public final class Overview {

  final MonitorStatus status;

  /**
   * The findings, most urgent first. The incidents, outboxes and slots below are also sorted by
   * urgency. An {@link Incident} is a finding together with the other findings that it causes.
   */
  final List<Finding> findings;

  final List<Incident> incidents;
  final List<ServerOutbox> outboxes;
  final List<SlotStatus> slots;

  /**
   * Collects the findings, incidents, outboxes and slots of the status, and sorts them by urgency.
   */
  public Overview(MonitorStatus status) {
    this.status = status;
    findings = status.findings().stream().sorted(Level.<Finding>urgentFirst(Level::of)).toList();
    incidents =
        Incident.of(status).stream()
            .sorted(Level.<Incident>urgentFirst(each -> Level.of(each.cause())))
            .toList();
    outboxes =
        status.outboxes().stream().sorted(Level.<ServerOutbox>urgentFirst(this::level)).toList();
    slots =
        status.slots().stream().sorted(Level.<SlotStatus>urgentFirst(Overview::levelOf)).toList();
  }

  /** The complete HTML document, which needs no script and no other file. */
  public String render() {
    return Html.render(JtestatusGenerated::render, this);
  }

  /**
   * Returns the overall severity, which the page's headline and the icon of its browser tab show.
   */
  Level level() {
    Level floor = outboxes.isEmpty() && slots.isEmpty() ? Level.INFO : Level.OK;
    return Stream.of(
            findings.stream().map(Level::of),
            outboxes.stream().map(this::level),
            status.servers().stream().map(this::level))
        .flatMap(levels -> levels)
        .reduce(floor, Level::atLeast);
  }

  String headline() {
    Level level = level();
    long count = incidents.stream().filter(each -> Level.of(each.cause()) == level).count();
    String problems = Human.several(count, "problem") + (count == 1 ? " needs" : " need");
    return switch (level) {
      case CRITICAL -> problems + " action now";
      case WARNING -> problems + " attention";
      case UNKNOWN -> "Status unknown";
      case INFO -> findings.isEmpty() ? "No outbox or slot found" : "No action needed";
      case OK -> "No problems found";
    };
  }

  /**
   * Lists the servers, outboxes and other monitored objects whose state the monitor cannot assess.
   * Returns an empty string if there are none.
   */
  String unknown() {
    return Stream.of(
            findings.stream().filter(each -> each.kind().isUnknown()).map(Finding::subject),
            outboxes.stream()
                .filter(each -> !each.stale() && each.outbox().oldestUnpublished() == null)
                .map(ServerOutbox::subject),
            status.servers().stream()
                .filter(each -> !isCurrent(each))
                .map(each -> Subject.of(each.server())))
        .flatMap(subjects -> subjects.map(Subject::toString))
        .distinct()
        .collect(Collectors.joining("; "));
  }

  /** The most urgent finding about an outbox or one of its slots. */
  @Nullable Finding worst(ServerOutbox outbox) {
    List<Subject> relays =
        outbox.outbox().sample().slots().stream()
            .map(slot -> new Subject(outbox.server(), Subject.Type.SLOT, "", slot))
            .toList();
    return worst(about -> about.equals(outbox.subject()) || relays.contains(about));
  }

  @Nullable Finding worst(Predicate<Subject> about) {
    return findings.stream().filter(each -> about.test(each.subject())).findFirst().orElse(null);
  }

  Level level(ServerOutbox outbox) {
    boolean unknown = outbox.stale() || outbox.outbox().oldestUnpublished() == null;
    return Level.of(worst(outbox)).atLeast(unknown ? Level.UNKNOWN : Level.OK);
  }

  Level level(ServerStatus server) {
    Level found = Level.of(worst(Subject.of(server.server())::equals));
    return found.atLeast(isCurrent(server) ? Level.OK : Level.UNKNOWN);
  }

  static Level levelOf(SlotStatus slot) {
    Level found = slot.assessment().judgement().diagnosis().map(Level::of).orElse(Level.OK);
    return found.atLeast(slot.stale() ? Level.UNKNOWN : Level.OK);
  }

  boolean isCurrent(ServerStatus server) {
    return server.isUp() && !server.isStale(status.at(), status.pollInterval());
  }

  /** The URL of the database that a finding is about; empty if it is unknown. */
  String database(Finding finding) {
    return status.servers().stream()
        .filter(server -> server.server().equals(finding.subject().server()))
        .flatMap(server -> Stream.ofNullable(server.look()))
        .map(look ->
            look.commands()
                .in(finding.slot() == null ? null : finding.slot().assessment().sample())
                .database())
        .findFirst()
        .orElse("");
  }

  /** Whether a finding comes from a poll that is too old to rely on. */
  boolean isStale(Finding finding) {
    return finding.kind() != Condition.SERVER_UNREACHABLE
        && finding.subject().type() != Subject.Type.CONNECTOR
        && status.servers().stream()
            .filter(server -> server.server().equals(finding.subject().server()))
            .anyMatch(server -> server.isStale(status.at(), status.pollInterval()));
  }
}
