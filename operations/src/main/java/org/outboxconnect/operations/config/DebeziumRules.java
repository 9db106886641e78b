package org.outboxconnect.operations.config;

import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.outboxconnect.operations.internal.server.Outbox;

/**
 * Checks the settings of a connector that uses Debezium's {@code PostgresConnector}. Our connector
 * {@code OutboxCdcSource} does not need these checks, because it controls these settings itself.
 * {@code PostgresConnector} leaves them to the user.
 */
final class DebeziumRules {

  private static final String HEARTBEAT_QUERY = "heartbeat.action.query";
  private static final long MAX_HEARTBEAT_MILLIS = 20_000;

  /**
   * The longest heartbeat interval that the one-table setup may have without a warning. An idle
   * slot advances only after a heartbeat and the worker's next offset flush. The monitor reports a
   * slot that has not advanced for three minutes. This interval plus the worker's default flush
   * interval stays below those three minutes.
   */
  private static final long MAX_ONE_TABLE_HEARTBEAT_MILLIS = 60_000;

  private static final Pattern BEAT =
      Pattern.compile("(?i)\\boutbox_beat\\s*\\(\\s*(?:slot\\s*=>\\s*)?(?:'([^']*)')?");

  private DebeziumRules() {}

  static void check(Setup setup) {
    slot(setup);
    publication(setup);
    snapshot(setup);
    position(setup);
    skipping(setup);
    heartbeat(setup);
    messages(setup);
    stalls(setup);
  }

  private static void slot(Setup setup) {
    if (setup.isNot("plugin.name", "pgoutput")) {
      setup.report(
          setup.usesOurSchema() || !setup.is("plugin.name", "decoderbufs"),
          "plugin-name",
          "plugin.name",
          "only pgoutput is built into PostgreSQL and honours the publication",
          "set plugin.name=pgoutput");
    }
    if (!setup.value("slot.name").matches("[a-z0-9_]{0,63}")) {
      setup.error(
          "slot-name",
          "slot.name",
          "PostgreSQL rejects this name",
          "use at most 63 lower-case letters, digits and _");
    }
    if (setup.is("slot.drop.on.stop", "true")) {
      setup.error(
          "slot-dropped-on-stop",
          "slot.drop.on.stop",
          "events written while the connector is stopped are lost",
          "remove it");
    }
    if (setup.is("slot.stream.params", ".*(tables|origin|publication_names).*")) {
      setup.error(
          "stream-filtered",
          "slot.stream.params",
          "the server leaves changes out of the stream",
          "remove it");
    }
  }

  private static void publication(Setup setup) {
    String name = setup.value("publication.name");
    if (!name.isEmpty() && !Outbox.isUsablePublication(name)) {
      setup.error(
          "publication-name",
          "publication.name",
          "Debezium does not quote the name, so the server looks for another publication, and PostgreSQL 18 then skips every event",
          "use at most 63 lower-case letters, digits and _"
              + (setup.isOneTable()
                  ? ""
                  : "; for an installed outbox, choose a new one, as in `outboxctl recover --connect URL --publication outbox_events`"));
    }
    String key = "publication.autocreate.mode";
    if (setup.is("plugin.name", "pgoutput")
        && setup.is(key, "filtered")
        && setup.has("skipped.operations")) {
      setup.error(
          "publication-autocreate",
          key,
          "with skipped.operations, Debezium 3.6 and 3.7 retry an invalid ALTER PUBLICATION indefinitely",
          "set it to disabled");
    } else if (setup.is("plugin.name", "pgoutput")
        && setup.is(key, setup.usesOurSchema() ? "all_tables|filtered|no_tables" : "all_tables")) {
      setup.warn(
          "publication-autocreate",
          key,
          "Debezium decides what is published, and publishing all tables breaks UPDATE and DELETE on those without a key",
          "create the publication yourself, and set it to disabled");
    }
  }

  private static void snapshot(Setup setup) {
    String key = "snapshot.mode";
    String fix = "set snapshot.mode=no_data";
    if (setup.is(key, "when_needed|always")) {
      setup.error(
          "snapshot-hides-loss",
          key,
          "a new snapshot replaces the stream, so events whose rows were deleted are lost silently",
          fix);
    } else if (setup.is(key, "initial_only")
        || (setup.is(key, "configuration_based")
            && !setup.is(key + ".configuration.based.start.stream", "true"))) {
      setup.error("snapshot-never-streams", key, "the connector never reads new events", fix);
    } else if (setup.is(key, "initial")) {
      setup.warn(
          "snapshot-republishes",
          key,
          "the first start publishes every existing row, in no particular order",
          fix);
    } else if (setup.isNot(key, "no_data")) {
      setup.report(
          !setup.is(key, "never|custom|configuration_based"),
          "snapshot-unknown",
          key,
          "current Debezium has no such mode, or it depends on further settings",
          fix);
    }
  }

  private static void position(Setup setup) {
    String fix = "remove it, so that the connector confirms what Kafka has acknowledged";
    if (setup.is("lsn.flush.mode", "connector_and_driver")
        && !setup.is("offset.mismatch.strategy", "trust_(slot|greater_lsn)")) {
      setup.error(
          "lsn-flush-cannot-restart",
          "lsn.flush.mode",
          "the slot moves past the stored offset, and the next start fails",
          fix);
    }
    if (setup.is("lsn.flush.mode", "manual")
        || (setup.is("flush.lsn.source", "false") && !setup.has("lsn.flush.mode"))) {
      setup.error(
          "slot-never-moves",
          setup.has("lsn.flush.mode") ? "lsn.flush.mode" : "flush.lsn.source",
          "WAL accumulates until the disk is full or the slot is invalidated",
          fix);
    }
    if (setup.is("offset.mismatch.strategy", "trust_(slot|greater_lsn)")) {
      setup.error(
          "offset-trusts-slot",
          "offset.mismatch.strategy",
          "a recreated slot is accepted, so the events before it are lost silently",
          "remove it");
    }
  }

  private static void skipping(Setup setup) {
    List<String> skipped = setup.list("skipped.operations");
    if (skipped.stream().anyMatch("c"::equalsIgnoreCase)) {
      setup.error(
          "inserts-skipped",
          "skipped.operations",
          "every event is an insert, so all are lost",
          "set skipped.operations=u,d,t");
    }
    String processing = "event.processing.failure.handling.mode";
    if (setup.isNot(processing, "fail")) {
      setup.error(
          "events-skipped",
          processing,
          "an event that Debezium cannot process is lost",
          "set it to fail");
    }
    String converting = "event.converting.failure.handling.mode";
    if (setup.isNot(converting, "fail")) {
      // Report an error if the user has set the key, and only a warning if Debezium's default,
      // "warn", applies. That default does no harm to text, uuid and jsonb columns, because
      // Debezium can always convert their values.
      setup.report(
          setup.has(converting),
          "columns-skipped",
          converting,
          "a column that Debezium cannot convert is sent as null",
          "set it to fail");
    }
  }

  private static void heartbeat(Setup setup) {
    String effect = "while the outbox is idle, the slot retains all WAL of the server";
    Matcher beat = BEAT.matcher(setup.value(HEARTBEAT_QUERY));
    String slot = setup.value("slot.name");
    String interval = setup.value("heartbeat.interval.ms").strip();
    boolean isOneTable = setup.isOneTable();
    String preset =
        isOneTable
            ? setup.oneTablePreset() + ", or in outbox-debezium.json for a full installation"
            : "outbox-debezium.json, or in outbox-one-table-debezium.json for the one-table setup";
    long longest = isOneTable ? MAX_ONE_TABLE_HEARTBEAT_MILLIS : MAX_HEARTBEAT_MILLIS;
    if (interval.matches("\\d{1,10}") && Long.parseLong(interval) > longest) {
      setup.warn(
          "heartbeat-slow",
          "heartbeat.interval.ms",
          isOneTable
              ? "an idle slot advances only after a heartbeat, so the monitor can report a healthy connector as blocked"
              : "the status and the monitor measure the delay by heartbeats, so they report a healthy connector as late",
          "set it to 10000");
    }
    if (setup.is("heartbeat.interval.ms", "0")) {
      setup.warn(
          "heartbeat-off",
          "heartbeat.interval.ms",
          effect,
          "set it and heartbeat.action.query as in " + preset);
    } else if (!setup.has(HEARTBEAT_QUERY)) {
      setup.warn("heartbeat-without-query", HEARTBEAT_QUERY, effect, "set it as in " + preset);
    } else if (setup.is(
        HEARTBEAT_QUERY, ".*pg_logical_emit_message\\s*\\(\\s*(transactional\\s*=>\\s*)?'?f.*")) {
      setup.report(
          setup.model.transform("OutboxMessage").isPresent(),
          "heartbeat-not-transactional",
          HEARTBEAT_QUERY,
          "after a restart, Debezium discards messages and retains WAL until the next transaction",
          "pass true as the first argument");
    } else if (beat.find()
        && !slot.isEmpty()
        && !slot.equals(Objects.requireNonNullElse(beat.group(1), "outbox"))) {
      setup.warn(
          "heartbeat-other-slot",
          HEARTBEAT_QUERY,
          "the heartbeat fails, or counts for another slot",
          "pass '%s' to outbox_beat".formatted(slot));
    }
  }

  private static void messages(Setup setup) {
    String include = "message.prefix.include.list";
    String exclude = "message.prefix.exclude.list";
    String key = setup.has(include) ? include : exclude;
    if (!setup.usesOurSchema() || setup.isReference(key)) {
      return;
    }
    boolean readsMessages = setup.model.transform("OutboxMessage").isPresent();
    if (readsMessages && setup.lists(key, "outbox.public.outbox") != key.equals(include)) {
      setup.error(
          "messages-shut-out",
          key,
          "Debezium drops the events of outbox_emit",
          "set only " + include + "=outbox\\..*");
    } else if (!setup.has(key)) {
      setup.warn(
          "messages-let-through",
          key,
          "every logical decoding message of the database enters the SMT chain",
          readsMessages ? "set " + include + "=outbox\\..*" : "set it to (?s).*");
    }
    if (readsMessages && setup.isNot("binary.handling.mode", "bytes")) {
      setup.error(
          "messages-not-bytes",
          "binary.handling.mode",
          "OutboxMessage fails on the first message",
          "remove it");
    }
  }

  private static void stalls(Setup setup) {
    if (setup.is("database.dbname", ".*[/?%+].*")) {
      setup.error(
          "database-name",
          "database.dbname",
          "Debezium does not escape / ? % +, and connects to another database or none",
          "rename the database");
    }
    if (setup.isNot("errors.max.retries", "-1")) {
      setup.warn(
          "retries-bounded",
          "errors.max.retries",
          "an idle connector fails after that many dropped connections in total",
          "remove it");
    }
    if (setup.is("max.queue.size.in.bytes", "0")) {
      setup.warn(
          "queue-unbounded",
          "max.queue.size.in.bytes",
          "large events can exhaust the worker's heap while Kafka is slow",
          "set it to 134217728");
    }
    if (setup.has("signal.data.collection")) {
      setup.warn(
          "signals-by-table",
          "signal.data.collection",
          "a captured signal row fails the SMT chain",
          "send signals through Kafka or JMX");
    }
  }
}
