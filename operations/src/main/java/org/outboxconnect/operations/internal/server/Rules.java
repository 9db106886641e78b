package org.outboxconnect.operations.internal.server;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.outboxconnect.contract.internal.TerminalText;
import org.outboxconnect.operations.internal.cli.Times;
import org.outboxconnect.storeadmin.Finding;
import org.outboxconnect.storeadmin.InboxAdmin;
import org.outboxconnect.storeadmin.OutboxAdmin;

/** What {@code status} and {@code doctor} report about an outbox or an inbox, in any store. */
public final class Rules {
  /** The rule for parked events. */
  public static final String PARKED = "parked-events";

  /** The rule for a relay that is behind. */
  public static final String DELAYED = "relay-delayed";

  private static final Duration MAX_DELAY = Duration.ofSeconds(60);

  /**
   * The default delay limit for Debezium's {@code PostgresConnector}. It is longer, because that
   * class confirms heartbeats with the worker's offset flush, by default once a minute.
   */
  private static final Duration MAX_DEBEZIUM_DELAY = Duration.ofMinutes(3);

  private Rules() {}

  /**
   * Returns the findings for one outbox. If {@code maxDelay} is null, the default delay limit of
   * its relay applies.
   */
  public static List<Finding> of(
      String outbox, OutboxAdmin.Status status, @Nullable Duration maxDelay) {
    OutboxAdmin.Relay relay = status.relay();
    List<Finding> findings = new ArrayList<>(relay.findings());
    String option = " --outbox " + TerminalText.shellWord(outbox);
    Duration limit =
        maxDelay != null
            ? maxDelay
            : relay.kind().equals("unknown") ? MAX_DEBEZIUM_DELAY : MAX_DELAY;
    if (relay.kind().equals("polling") && status.instances().isEmpty()) {
      findings.add(
          new Finding(
              true,
              "no-relay",
              outbox,
              "No relay is polling it",
              "Its events wait",
              "start the application that relays it, outboxctl relay, or the connector; one that replaces a killed relay first waits for that one's lease to expire"));
    }
    if (relay.problemCode() == null
        && relay.reportsProgress()
        && status.delay().compareTo(limit) > 0) {
      String error = blockingError(status);
      findings.add(
          new Finding(
              true,
              DELAYED,
              outbox,
              "The relay is %s behind%s"
                  .formatted(
                      Times.format(status.delay()),
                      error == null ? "" : ". The last publish error was: " + error),
              "Events arrive late or not at all",
              status.parked() > 0
                  ? "resolve the parked events first, because later events of their aggregates wait for them"
                  : "read the log of "
                      + (status.instances().isEmpty() ? "its relay" : status.instances())
                      + ", and check that the brokers run and accept its topics"));
    }
    if (status.parked() > 0) {
      findings.add(
          new Finding(
              true,
              PARKED,
              outbox,
              status.parked()
                  + " event(s) are parked"
                  + (status.oldestParked() == null
                      ? ""
                      : ", the first because of: " + status.oldestParked().reason()),
              "They and the later events of their aggregates wait",
              "see `outboxctl parked list%s`, then retry or discard them; if the service of an SMT or a converter is down, do not discard them, because the relay retries by itself (docs/operations/undeliverable-events.md#automatic-retries)"
                  .formatted(option)));
    }
    if (relay.quarantined() > 0) {
      findings.add(
          new Finding(
              false,
              "quarantined-events",
              outbox,
              relay.quarantined() + " event(s) are quarantined",
              "Consumers have not received them",
              "see `outboxctl quarantine list%s`, which needs --bootstrap-server, then retry or discard them"
                  .formatted(option)));
    }
    return findings;
  }

  /** The finding for a consumer that has dead letters. */
  public static Finding of(InboxAdmin.Backlog backlog) {
    return new Finding(
        false,
        "dead-letters",
        backlog.consumer(),
        (backlog.isEstimated() ? "At least " : "")
            + backlog.deadLetters()
            + " record(s) are dead-lettered",
        "They are not applied",
        "see `outboxctl dead-letters list`");
  }

  /** The last publish error, if an event that still waits is older than it. */
  public static @Nullable String blockingError(OutboxAdmin.Status status) {
    Duration waited = status.relay().reportsProgress() ? status.delay() : Duration.ofMinutes(5);
    return status.lastErrorAge() != null && status.lastErrorAge().compareTo(waited) < 0
        ? status.lastError()
        : null;
  }
}
