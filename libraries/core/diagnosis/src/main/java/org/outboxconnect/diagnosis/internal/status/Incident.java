package org.outboxconnect.diagnosis.internal.status;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;
import org.outboxconnect.diagnosis.internal.rules.Action;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.Condition;
import org.outboxconnect.diagnosis.internal.rules.Diagnosis;
import org.outboxconnect.diagnosis.internal.rules.Severity;
import org.outboxconnect.storeadmin.internal.RelayStatus;

/**
 * A finding together with the other findings that it causes.
 *
 * @param cause the finding that explains the others. Its severity is raised to the highest severity
 *     of any finding in the incident.
 */
public record Incident(Finding cause, List<Finding> effects) {

  /** Groups the findings of a status into incidents, and returns the most severe incident first. */
  public static List<Incident> of(MonitorStatus status) {
    List<Finding> all = status.findings();
    Map<Finding, List<Finding>> groups = new LinkedHashMap<>();
    all.forEach(finding ->
        groups
            .computeIfAbsent(causeOf(finding, all, status), cause -> new ArrayList<>())
            .add(finding));
    List<Incident> incidents = new ArrayList<>();
    groups.forEach((cause, group) ->
        incidents.add(
            new Incident(
                with(cause, group.get(0).severity(), cause.diagnosis().advice()),
                group.stream().filter(finding -> !finding.equals(cause)).toList())));
    return incidents;
  }

  /**
   * Returns a copy of the given finding, in which the recommended actions are replaced by those of
   * the incident's cause. All alerts of one incident thus give the operator the same advice. If any
   * finding of the incident recommends {@code outboxctl spill}, that action is included too,
   * because a spill helps regardless of why the slot has stalled.
   */
  static Finding advised(Finding finding, List<Finding> all, MonitorStatus status) {
    Finding cause = causeOf(finding, all, status);
    Stream<Action> spills =
        all.stream()
            .flatMap(other ->
                other.diagnosis().advice().stream()
                    .filter(action ->
                        action instanceof Action.Outboxctl command
                            && command.command().equals(Commands.SPILL))
                    .filter(action -> causeOf(other, all, status).equals(cause)));
    return with(
        finding,
        finding.severity(),
        Stream.concat(cause.diagnosis().advice().stream(), spills).distinct().toList());
  }

  private static Finding with(Finding finding, Severity severity, List<Action> actions) {
    Diagnosis diagnosis = new Diagnosis(finding.kind(), severity, finding.cause(), actions);
    return new Finding(finding.subject(), diagnosis, finding.slot(), finding.outbox());
  }

  private static Finding causeOf(Finding finding, List<Finding> all, MonitorStatus status) {
    return all.stream()
        .filter(other -> other.kind().explains(finding.kind()) && !other.actions().isEmpty())
        .filter(other -> !isBypassed(other))
        .filter(other -> other.subject().server().equals(finding.subject().server()))
        .filter(other -> !Collections.disjoint(relays(other, status), relays(finding, status)))
        .filter(other -> mayAffect(other, finding, status))
        .findFirst()
        .map(cause -> causeOf(cause, all, status))
        .orElse(finding);
  }

  /**
   * Whether a finding is about the order of the table, or about a broken slot or publication that
   * the connector does not need, because it can deliver from the table, or about a failed task
   * whose standby reads. Such a finding never explains why delivery has stopped.
   */
  private static boolean isBypassed(Finding finding) {
    if (finding.kind() == Condition.TASK_FAILED) {
      return finding.severity() != Severity.CRITICAL;
    }
    SlotStatus slot = finding.slot();
    if (slot != null) {
      return finding.kind().isBrokenSlot()
          && slot.look().sample().keepsRowsOf(slot.assessment().slot());
    }
    RelayStatus status = finding.outbox() == null ? null : finding.outbox().sample().status();
    if (finding.kind() != Condition.NEEDS_REPAIR || status == null) {
      return false;
    }
    return status.readsTable() || status.risksOrder();
  }

  /**
   * Whether one finding can be the cause of another. A finding about one outbox can explain another
   * finding about the same outbox. It can explain a finding about a slot or connector only if no
   * other outbox shares that slot or connector.
   */
  private static boolean mayAffect(Finding cause, Finding effect, MonitorStatus status) {
    return cause.outbox() == null
        || cause.subject().equals(effect.subject())
        || isOnlyOutbox(cause, status);
  }

  private static boolean isOnlyOutbox(Finding finding, MonitorStatus status) {
    return status.outboxes().stream()
            .filter(each -> each.server().equals(finding.subject().server()))
            .filter(each ->
                each.outbox()
                    .sample()
                    .slots()
                    .equals(Objects.requireNonNull(finding.outbox()).sample().slots()))
            .count()
        == 1;
  }

  /**
   * Identifies the relays that a finding is about, by the names of their slots. A polling relay has
   * no slot. It is identified by the empty string if the database has only one polled outbox, and
   * by the name of its outbox if there are several.
   */
  private static List<String> relays(Finding finding, MonitorStatus status) {
    Subject subject = finding.subject();
    if (finding.outbox() != null) {
      List<String> slots = finding.outbox().sample().slots();
      return !slots.isEmpty()
          ? slots
          : List.of(isOnlyOutbox(finding, status) ? "" : subject.fullName());
    } else if (subject.type() == Subject.Type.SLOT) {
      return List.of(subject.name());
    }
    return status.connectors().stream()
        .filter(each ->
            each.server().equals(subject.server()) && each.connector().equals(subject.name()))
        .map(each -> Objects.toString(each.slot(), ""))
        .toList();
  }
}
