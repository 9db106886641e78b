package org.outboxconnect.connect;

import java.util.Map;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.connect.source.ExactlyOnceSupport;
import org.outboxconnect.connect.internal.cdc.SlotConnector;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;

/**
 * Relays the pending rows of outboxes, with the help of a replication slot that Debezium's
 * PostgreSQL connector decodes. This connector itself chooses the settings that delivery depends
 * on, checks the database, and decides what is sent.
 */
public final class OutboxCdcSource extends SlotConnector {

  static final String OVERVIEW_DOC =
      """
      Relays the pending rows of [a full installation](../guides/install.md), in the order of the \
      table. A replication slot tells it when to read and supplies their content, but [no event \
      depends on the slot](../operations/slot-recovery.md). It runs Debezium's PostgreSQL connector and accepts Debezium's keys, such \
      as `database.sslmode` and `max.queue.size`.

      **Settings.** The connector supplies every value that delivery depends on, and rejects a \
      value that would drop or alter events. `guardrail.*`, `heartbeat.action.query`, \
      `errors.max.retries`, `message.prefix.*` and `database.shutdown.drain.timeout.ms` have no \
      effect. With `tasks.max` above 1, [a second \
      task](../operations/failover.md#the-standby-task) stands by.

      **Tables.** The connector relays the outboxes that are registered with its slot, so a new \
      one needs no connector change. Its role needs `SELECT` on each, without row-level security. \
      Validation refuses a publication that also has another outbox. If no outbox is registered \
      with the slot, the connector streams it as [a second \
      slot](../operations/slot-recovery.md#a-second-slot), which can neither park nor deliver \
      exactly once.

      **Checks.** Validation, every connection and every heartbeat check the server, role, slot \
      and publication. They refuse a slot with the option `two_phase`, which carries events that \
      can still be rolled back. If a problem prevents all delivery for two heartbeat intervals, \
      the task fails with the cause and the remedy. Once the checks pass again, the connector \
      restarts the task. While the connector's own password is outdated, it restarts a task whose \
      offset has not changed for 30 heartbeat intervals, so that the task reads the password \
      again.

      **Resume position.** A task starts at the oldest pending row. With a transactional producer, \
      it first settles the rows that its stored offset covers. If the database does not know that \
      offset, as after a restore, the connector reports a possible gap. With \
      `exactly.once.support=required`, the task fails instead, until you delete the offsets.

      **Fast path.** With the Debezium of the full archive, the task waits on the socket instead \
      of sleeping. With another version, or your own `driver.socketFactory`, \
      `database.connection.factory.class`, `sourceinfo.struct.maker`, `queue.provider.type` or \
      `poll.dispatch.interval.ms`, it logs the reason and uses Debezium's plain path. The records \
      are the same, but on the fast path, your SMTs also see the field `source.ts_usec`.

      **Status.** The task reports its delay and its [publish errors](sql.md#publish-errors) to \
      [`outbox_status`](sql.md#outbox_status). The delay depends on the worker's offset flush \
      only with `transaction.boundary=interval`.

      **Metrics**, in the worker's group `plugins` with the tags `connector` and `task`: \
      `sessions-opened-total`, `events-held-total`, `events-released-total`, \
      `events-parked-total` and `possible-gaps-total`.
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
