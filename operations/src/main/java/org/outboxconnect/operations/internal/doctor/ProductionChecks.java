package org.outboxconnect.operations.internal.doctor;

import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.TopicPartitionInfo;
import org.outboxconnect.contract.internal.Hinted;
import org.outboxconnect.contract.internal.connector.ConnectorModel;
import org.outboxconnect.diagnosis.internal.connect.Connector;
import org.outboxconnect.operations.internal.cli.Context;
import org.outboxconnect.operations.internal.server.Outbox;
import org.outboxconnect.operations.internal.server.PostgresDatabase;

/** Checks what docs/operations/production.md requires beyond a working setup. */
record ProductionChecks(Context context, Report report) {

  /**
   * Tells whether a standby is connected. A WAL archiver such as pg_receivewal also appears in
   * pg_stat_replication, but does not count as a standby. An archiver replays no WAL, so the query
   * recognizes it by its missing replay position. If the connected role is not a member of
   * pg_monitor, PostgreSQL hides that position, and the query can recognize an archiver only by its
   * application name.
   */
  static final String HAS_STANDBY =
      """
      SELECT EXISTS (
        SELECT FROM pg_stat_replication AS sender JOIN pg_stat_activity USING (pid)
        WHERE datname IS NULL AND sender.application_name NOT IN ('pg_basebackup', 'pg_receivewal')
          AND (replay_lsn IS NOT NULL OR sender.state IS NULL))
      """;

  private static final String COMMITS_ALONE =
      "SELECT current_setting('synchronous_standby_names') = '' OR reset_val IN ('off', 'local') FROM pg_settings WHERE name = 'synchronous_commit'";

  private static final String EXPOSED =
      "Others on the network can read or change events and logins";

  static String step(int number) {
    return "follow step %d of docs/operations/production.md".formatted(number);
  }

  void database(List<Outbox> outboxes) throws SQLException {
    PostgresDatabase database = context.database();
    String name = database.url().database();
    boolean hasSlot = outboxes.stream().anyMatch(Outbox::needsSlot);
    if (hasSlot && database.holds("SELECT current_setting('max_slot_wal_keep_size') = '-1'")) {
      report.warn(
          "wal-unlimited",
          name,
          "max_slot_wal_keep_size is unlimited",
          "A stalled slot can fill the disk, which stops the database",
          step(1));
    }
    if (!database.holds(HAS_STANDBY)) {
      report.warn(
          "no-standby",
          name,
          "No standby is connected",
          "Losing the server loses its undelivered events",
          step(1) + ", unless your platform replicates the storage");
    } else if (database.holds(COMMITS_ALONE)) {
      report.warn(
          "standby-asynchronous",
          name,
          "Commits wait for no standby, because of synchronous_standby_names or synchronous_commit",
          "A promotion can undo committed changes with their events",
          step(1));
    }
  }

  void connector(Connector connector) {
    String subject = Relay.subject(connector);
    ConnectorModel model = connector.model();
    String mode = model.setting("driver.sslmode", model.setting("database.sslmode", "prefer"));
    if (ConnectorModel.isReference(mode) || model.settings().containsKey("database.url")) {
      report.unchecked("TLS of " + subject, "a config provider or a URL decides it.");
    } else if (!mode.equalsIgnoreCase("verify-full")) {
      report.warn(
          "database-tls",
          subject,
          "It connects with sslmode %s instead of verify-full".formatted(mode),
          EXPOSED,
          step(4));
    }
    if (model.readsSlot() && !model.parks()) {
      report.warn(
          "not-parking",
          subject,
          "It does not park an event that cannot be sent",
          "One such event can stop all topics",
          model.isOneTable()
              ? "only the full installation can park; follow docs/guides/one-table.md#move-to-the-full-installation"
              : "follow docs/operations/undeliverable-events.md#choosing-a-policy-for-cdc");
    }
  }

  void brokers() throws ExecutionException, InterruptedException {
    Object protocol = context.kafka().settings().get("security.protocol");
    if (!String.valueOf(protocol).strip().matches("(?i)(SASL_)?SSL")) {
      report.warn(
          "kafka-tls",
          "Kafka",
          "The listener of --bootstrap-server has no TLS",
          EXPOSED,
          step(3) + ", and check the listener that the workers use");
    }
    if (!context.kafka().hasAuthorizer()) {
      report.warn(
          "kafka-acls",
          "Kafka",
          "The brokers have no authorizer",
          "Every client can read, write and delete events",
          "set authorizer.class.name, and " + step(2));
    }
  }

  /** Returns the reason why a topic does not tolerate the failure of a broker; empty if it does. */
  static Optional<Hinted> replicas(
      List<TopicPartitionInfo> partitions, long required, String requireTwo) {
    int replicas = partitions.stream().mapToInt(each -> each.replicas().size()).min().orElse(0);
    int inSync = partitions.stream().mapToInt(each -> each.isr().size()).min().orElse(0);
    if (required < 2 || replicas <= required) {
      String first =
          replicas < 3 ? "give it three replicas with kafka-reassign-partitions.sh, and " : "";
      return Optional.of(
          new Hinted(
              "Its replication factor is %d, and min.insync.replicas is %d"
                  .formatted(replicas, required),
              first + "run " + requireTwo));
    } else if (inSync <= required) {
      return Optional.of(
          new Hinted(
              "A partition has only %d of %d replicas in sync".formatted(inSync, replicas),
              "check the brokers that kafka-topics.sh --describe lists in Replicas but not in Isr"));
    }
    return Optional.empty();
  }

  void listInvisible() {
    report.unchecked(
        "The disk", "it needs room for the WAL limit and the pending rows of an outage (step 1).");
    report.unchecked(
        "Access", "review pg_hba.conf, each ACL, and who can reach Connect's port (steps 1 to 3).");
    report.unchecked(
        "The workers' properties",
        "review their TLS, their takeover delay and the replicas of their own topics (step 3).");
    report.unchecked("Alerts and failover", "rehearse them (steps 6 and 7).");
    report.unchecked(
        "Your services",
        "look for dual writes and for their own synchronous_commit, and make consumers idempotent (step 8).");
  }
}
