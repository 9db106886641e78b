package org.outboxconnect.diagnosis.internal.checkup;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.diagnosis.internal.forecast.Limits;
import org.outboxconnect.diagnosis.internal.history.ServerHistory;
import org.outboxconnect.diagnosis.internal.observe.ServerPoller;
import org.outboxconnect.diagnosis.internal.rules.Assessor;
import org.outboxconnect.diagnosis.internal.rules.Commands;
import org.outboxconnect.diagnosis.internal.rules.SingleSampleRules;
import org.outboxconnect.diagnosis.internal.rules.Thresholds;
import org.outboxconnect.diagnosis.internal.sample.ConnectSample;
import org.outboxconnect.diagnosis.internal.sample.Reading;
import org.outboxconnect.diagnosis.internal.sample.ServerSample;
import org.outboxconnect.diagnosis.internal.sample.SlotSample;
import org.outboxconnect.diagnosis.internal.status.Finding;
import org.outboxconnect.diagnosis.internal.status.Look;
import org.outboxconnect.diagnosis.internal.status.MonitorStatus;
import org.outboxconnect.diagnosis.internal.status.ServerStatus;
import org.outboxconnect.diagnosis.internal.status.Subject;
import org.outboxconnect.diagnosis.internal.watch.Expectations;
import org.outboxconnect.diagnosis.internal.watch.ServerAccess;

/**
 * The result of checking a database once, as {@code outboxctl} does. The check uses the monitor's
 * queries and rules, with the default thresholds. There are no earlier polls to compare with, so
 * the rules about trends do not apply. The commands that the findings recommend contain no URLs of
 * the database or of Kafka Connect, because the caller adds the URLs that it uses.
 *
 * @param look the data that the check has read from the database, with the assessments of the slots
 *     and outboxes
 * @param findings everything that is wrong
 */
public record Checkup(Look look, List<Finding> findings) {

  private static final String SERVER = "database";

  /**
   * Polls a database once, on a connection of its own.
   *
   * @param connectors the connectors of a one-table setup, as far as the caller knows them. The key
   *     is the name of the connector's slot
   */
  public static Reading<Checkup> of(
      ServerAccess access, Map<String, ConnectSample> connectors, InstantSource clock) {
    ServerHistory history = new ServerHistory();
    Reading<ServerSample> reading;
    try (ServerPoller poller = new ServerPoller(access, List.of(), clock)) {
      reading = poller.poll(history);
    }
    if (reading instanceof Reading.Unknown<ServerSample> unknown) {
      return Reading.unknown(unknown.reason(), unknown.detail());
    }
    Assessor assessor =
        new Assessor(
            new Expectations(Set.of()), Limits.UNKNOWN, Thresholds.DEFAULTS, Commands.UNKNOWN);
    ServerSample sample = reading.value().orElseThrow().withConnectors(connectors);
    Look look =
        new SampleProcessor(slot -> true, assessor, history).process(sample, Duration.ZERO).look();
    return Reading.known(new Checkup(look, findings(look)));
  }

  private static List<Finding> findings(Look look) {
    ServerStatus server = ServerStatus.starting(SERVER).after(look, look.at(), List.of());
    List<Finding> found =
        new ArrayList<>(
            new MonitorStatus(
                    look.at(),
                    ServerPoller.DEADLINE,
                    List.of(server),
                    List.of(),
                    List.of(),
                    Thresholds.DEFAULTS)
                .findings());
    for (SlotSample slot : look.sample().slots()) {
      Subject subject = new Subject(SERVER, Subject.Type.SLOT, "", slot.name());
      SingleSampleRules.of(look.sample(), slot, Thresholds.DEFAULTS)
          .filter(
              diagnosis ->
                  found.stream()
                      .noneMatch(
                          each ->
                              each.kind() == diagnosis.kind() && each.subject().equals(subject)))
          .toList()
          .forEach(diagnosis -> found.add(new Finding(subject, diagnosis, null, null)));
    }
    return List.copyOf(found);
  }
}
