package org.outboxconnect.monitor.internal;

import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.outboxconnect.monitor.forecast.Limits;
import org.outboxconnect.monitor.history.ServerHistory;
import org.outboxconnect.monitor.probe.ServerPoller;
import org.outboxconnect.monitor.sample.ConnectSample;
import org.outboxconnect.monitor.sample.Reading;
import org.outboxconnect.monitor.sample.ServerSample;
import org.outboxconnect.monitor.sample.SlotSample;
import org.outboxconnect.monitor.status.Finding;
import org.outboxconnect.monitor.status.Look;
import org.outboxconnect.monitor.status.MonitorStatus;
import org.outboxconnect.monitor.status.ServerStatus;
import org.outboxconnect.monitor.status.Subject;
import org.outboxconnect.monitor.verdict.Assessor;
import org.outboxconnect.monitor.verdict.Commands;
import org.outboxconnect.monitor.verdict.SingleSampleRules;
import org.outboxconnect.monitor.verdict.Thresholds;
import org.outboxconnect.monitor.watch.Expectations;
import org.outboxconnect.monitor.watch.ServerAccess;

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
                    look.at(), ServerPoller.DEADLINE, List.of(server), List.of(), List.of())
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
