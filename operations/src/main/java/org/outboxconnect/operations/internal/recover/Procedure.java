package org.outboxconnect.operations.internal.recover;

import java.sql.SQLException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.Plan;
import org.outboxconnect.operations.internal.server.Control;
import org.outboxconnect.operations.internal.server.Sql;

/**
 * Plans the steps of {@code outboxctl recover}. The plan first stops the connectors whose offsets
 * are wrong, then repairs the publications and slots, and only then resumes the connectors. If the
 * command is interrupted, the next run finds the stopped connectors, and resumes them.
 */
final class Procedure {

  private final Plan plan;
  private final Control control;
  private final PublicationChange replacement;
  private final Set<String> toReset = new LinkedHashSet<>();
  private final Set<String> toResume = new LinkedHashSet<>();

  Procedure(Control control, PublicationChange replacement) {
    this.replacement = replacement;
    this.control = control;
    this.plan = new Plan(control.context());
  }

  Plan plan(List<Diagnosis> diagnoses) throws SQLException {
    diagnoses.forEach(this::selectConnectors);
    diagnoses.forEach(diagnosis -> diagnosis.findings().forEach(plan::note));
    for (String name : toReset) {
      Control.requireFenceable(control.status(name));
      plan.step(
          "Stop connector %s and delete its offsets, so that it sends every pending event"
              .formatted(name),
          () -> {
            control.stop(name);
            control.deleteOffsets(name);
          });
    }
    replacement.planOutboxes(plan, control);
    planRepairs(diagnoses.stream().filter(diagnosis -> !diagnosis.faults.isEmpty()).toList());
    replacement.planConnectors(plan, diagnoses);
    for (String name : toResume) {
      plan.step("Resume connector " + name, () -> control.resume(name));
    }
    if (!toResume.isEmpty()) {
      plan.warn(
          "On Strimzi, set spec.state: stopped in the KafkaConnector first, and spec.state: running afterwards.");
    }
    return plan;
  }

  /** Selects the connectors whose offsets are deleted, and those that are resumed. */
  private void selectConnectors(Diagnosis diagnosis) {
    for (Connector connector : diagnosis.readers.confirmed()) {
      boolean isHalted = connector.state().matches("STOPPED|PAUSED");
      boolean reset =
          diagnosis.wrongOffsets.contains(connector.name()) || PublicationChange.affects(connector);
      if (reset) {
        toReset.add(connector.name());
      }
      if ((reset || isHalted) && toResume.add(connector.name()) && isHalted) {
        plan.note("Connector %s is %s.".formatted(connector, connector.state()));
      }
    }
  }

  private void planRepairs(List<Diagnosis> diagnoses) {
    diagnoses.stream()
        .flatMap(diagnosis -> diagnosis.wrongOperations.stream())
        .distinct()
        .forEach(publication ->
            plan.sql(
                "Make publication %s publish inserts only".formatted(publication),
                List.of(
                    "ALTER PUBLICATION %s SET (publish = 'insert')"
                        .formatted(Sql.identifier(publication)))));
    for (Diagnosis diagnosis : diagnoses) {
      String table = diagnosis.outbox.table();
      plan.sql(
          "Create what is missing of the publications and slots of %s, which waits for open transactions"
              .formatted(table),
          Sql.files(table, "admin/2_publication.sql", "admin/3_slot.sql"));
    }
  }
}
