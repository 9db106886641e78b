package org.outboxconnect.connect;

import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.outboxconnect.connect.internal.cdc.SlotConnector;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;

/**
 * Relays outbox events from a replication slot, which Debezium's PostgreSQL connector decodes. This
 * connector itself chooses the settings that delivery depends on, checks the database, and decides
 * where streaming resumes after a restart.
 */
public final class OutboxCdcSource extends SlotConnector {

  static final String OVERVIEW_DOC =
      """
      Relays the outboxes of a publication from a replication slot. It runs Debezium's PostgreSQL \
      connector and accepts Debezium's keys, such as `database.sslmode` and `max.queue.size`.

      **Settings.** The connector supplies every value that delivery depends on, and rejects a \
      value that would drop or alter events. It also rejects `errors.tolerance=all`, \
      `producer.override.acks` other than `all`, Debezium's column filters and masks, and a chain \
      that routes no event. `guardrail.*`, `heartbeat.action.query`, `errors.max.retries` and \
      `message.prefix.*` have no effect, because the connector relays no logical decoding messages. \
      It also ignores `database.shutdown.drain.timeout.ms`, because it confirms the slot itself.

      **Tasks.** With `tasks.max` above 1, [a second task](../operations/failover.md#the-standby-task) stands by, and takes over when the \
      reader's worker dies or freezes. With `exactly.once.support=required`, there is one task.

      **Tables.** The publication decides what is relayed. An outbox that joins it needs no \
      connector change. Changes of tables that lack the event columns are ignored.

      **Rows.** An event's row stays pending until Kafka has acknowledged the event. The connector \
      then deletes a transient row, and marks any other row as published. Only the slot that is \
      registered for an outbox does that. A second slot on the same table merely streams.

      **Reading from the table.** The connector reads from the table whatever the slot does not \
      deliver, before any newer change, with \
      [a few exceptions](../operations/slot-recovery.md#when-events-wait-instead). Those events keep their commit order, but can \
      arrive twice, also under exactly-once. Once Kafka acknowledges, the connector recreates a \
      slot that is missing, invalidated or undecodable, unless `outboxctl drop-slot` has dropped \
      it. It does not repair a publication, but keeps delivering from the table until you do.

      **Checks.** Validation, every connection and every heartbeat check the server, role, slot and \
      publication. They refuse a slot with the option `two_phase`, which carries events that can \
      still be rolled back. If a problem prevents all delivery for two heartbeat \
      intervals, the task fails with the cause and the remedy. Once the checks pass again, the \
      connector restarts the task. A lost connection is retried indefinitely, also [one that is dropped silently](../guides/database-review.md#silently-dropped-connections). While [a lock](../guides/database-review.md#locks-that-stop-delivery) prevents the check, events continue, but the slot is not confirmed. While the \
      connector's own password is outdated, it restarts a task whose offset has not changed for 30 \
      heartbeat intervals. The restarted task reads the password from its config provider again.

      **Resume position.** Streaming always starts at the slot. The stored offset only suppresses \
      duplicates, and only if the slot contains its transaction (same ID and commit time). \
      Otherwise the offset belongs to another WAL history, for example after a restore. The \
      connector then reports a possible gap and sends everything in the slot. With \
      `exactly.once.support=required` the task fails instead, until you delete the offsets. \
      If that check exceeds a limit of the server, such as `temp_file_limit`, the connector logs a \
      warning and sends the slot's earlier transactions again, also under exactly-once.

      **Held events.** With `on.violation=park` on the guard, the connector stores an event that \
      it cannot send in PostgreSQL, with the later events of its aggregate, and continues with all \
      others. See [undeliverable events](../operations/undeliverable-events.md#parked-events). \
      If the task ends abruptly, released events can arrive twice, also under exactly-once.

      **Fast path.** The task waits on the socket instead of sleeping, hands a batch to Connect as \
      soon as the socket is empty, and samples Debezium's lag metrics every 100 ms, for which it \
      adds the field `source.ts_usec` to change events. This needs the Debezium of the full \
      archive. With another version, or your own `driver.socketFactory`, \
      `database.connection.factory.class`, `sourceinfo.struct.maker`, \
      `queue.provider.type` or `poll.dispatch.interval.ms`, the task logs the reason when it starts \
      and uses Debezium's plain path. The records are the same.

      **Status.** Each heartbeat tells [`outbox_status`](sql.md#outbox_status) how far Kafka has \
      acknowledged the events, so `relay_delay` does not depend on the worker's offset flush, \
      except with `transaction.boundary=interval`. The task also reports \
      [publish errors and quarantined events](sql.md#publish-errors).

      Metrics, in the worker's group `plugins` with the tags `connector` and `task`: \
      `sessions-opened-total`, `events-held-total`, \
      `events-released-total`, `events-parked-total` and `possible-gaps-total`.
      """;

  /** Called by Connect. */
  public OutboxCdcSource() {}

  @Override
  public ExactlyOnceSupport exactlyOnceSupport(Map<String, String> settings) {
    return ExactlyOnceSupport.SUPPORTED;
  }

  @Override
  public ConfigDef config() {
    return CdcConfig.definition();
  }
}
