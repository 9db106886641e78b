package org.outboxconnect.operations.config;

import static java.util.Map.entry;

import java.util.Map;
import java.util.Set;

/** How OutboxCdcSource differs from Debezium's own class, whose keys it accepts. */
final class CdcSource {

  static final Set<String> CLASS_NAMES =
      Set.of("org.outboxconnect.connect.OutboxCdcSource", "OutboxCdcSource");

  /** The defaults that differ from Debezium's. */
  static final Map<String, String> DEFAULTS =
      Map.ofEntries(
          entry("slot.name", "outbox"),
          entry("publication.name", "outbox"),
          entry("heartbeat.interval.ms", "5000"),
          entry("poll.interval.ms", "75"),
          entry("max.batch.size", "8"),
          entry("max.queue.size.in.bytes", "134217728"),
          entry("extended.headers.enabled", "false"),
          entry("plugin.name", "pgoutput"),
          entry("publication.autocreate.mode", "disabled"),
          entry("snapshot.mode", "no_data"),
          entry("skipped.operations", "u,d,t"),
          entry("event.converting.failure.handling.mode", "fail"));

  /** Rules about settings that the connector ignores or overrides. */
  static final Set<String> IRRELEVANT_RULES =
      Set.of(
          "slot-without-failover",
          "slot-retries-short",
          "tables-not-limited",
          "guardrail-off",
          "operations-not-skipped",
          "tombstones-read",
          "offset-trusts-slot",
          "heartbeat-without-query",
          "heartbeat-not-transactional",
          "heartbeat-by-table",
          "heartbeat-other-slot",
          "messages-unread",
          "messages-shut-out",
          "retries-bounded",
          "router-drops-updates");

  private CdcSource() {}
}
