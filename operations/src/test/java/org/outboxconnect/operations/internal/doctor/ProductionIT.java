package org.outboxconnect.operations.internal.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.sql.Connection;
import java.sql.DriverManager;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.postgresql.PGConnection;
import org.postgresql.replication.LogSequenceNumber;
import org.postgresql.replication.PGReplicationStream;

@Tag("extended")
class ProductionIT {

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_name_what_a_working_setup_lacks_until_it_is_added() throws Exception {
    shop.ctl().run("install", "--yes", "--name", shop.name()).exits(0);
    shop.append(1, 1, 1);
    shop.records(shop.topic(), 1);
    shop.ctl().run("doctor").exits(0);
    shop.ctl().withoutKafka().run("doctor", "--production").exits(2);

    List<String> lacking = rules();

    assertThat(lacking)
        .containsOnly(
            "wal-unlimited",
            "no-standby",
            "spill-schedule",
            "secret-in-plain-text",
            "database-tls",
            "kafka-tls",
            "kafka-acls",
            "one-worker",
            "topic-replicas");
    assertThat(
            shop.ctl()
                .run("doctor", "--production", "--ignore", String.join(",", lacking))
                .exits(0)
                .out())
        .contains("Not checked. Alerts", "No findings in what was checked");

    try (PostgresServer standby = shop.postgres().startStandby()) {
      shop.postgres().set("max_slot_wal_keep_size", "10GB");
      shop.ctl().run("spill", "--above", "auto", "--yes").exits(0);

      assertThat(standby.isAlive()).isTrue();
      assertThat(rules())
          .contains("standby-asynchronous", "failover-unsafe")
          .doesNotContain("wal-unlimited", "no-standby", "spill-schedule");
    } finally {
      shop.postgres().set("max_slot_wal_keep_size", "-1");
      shop.await(
          "SELECT count(*) = 0 FROM pg_replication_slots WHERE slot_type = 'physical' AND active");
      shop.run(
          "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_type = 'physical'");
    }
  }

  @Test
  void should_count_a_receiver_without_a_slot_as_a_standby_only_once_it_replays() throws Exception {
    shop.installSchema();
    String url =
        shop.postgres().jdbcUrl()
            + "?replication=true&preferQueryMode=simple&assumeMinServerVersion=14&ApplicationName=named";
    var start = LogSequenceNumber.valueOf(shop.texts("SELECT pg_current_wal_flush_lsn()").get(0));
    String sender = " FROM pg_stat_replication WHERE application_name = 'named'";
    try (Connection receiver =
        DriverManager.getConnection(url, shop.postgres().user(), shop.postgres().password())) {
      PGReplicationStream stream =
          receiver
              .unwrap(PGConnection.class)
              .getReplicationAPI()
              .replicationStream()
              .physical()
              .withStartPosition(start)
              .start();
      stream.setFlushedLSN(start);
      stream.forceUpdateStatus();
      shop.await("SELECT flush_lsn IS NOT NULL" + sender);
      assertThat(rules()).contains("no-standby").doesNotContain("failover-unsafe");

      stream.setAppliedLSN(start);
      stream.forceUpdateStatus();
      shop.await("SELECT replay_lsn IS NOT NULL" + sender);
      assertThat(rules()).contains("failover-unsafe").doesNotContain("no-standby");
    } finally {
      shop.await("SELECT count(*) = 0" + sender);
    }
  }

  @Test
  void should_name_a_missing_heartbeat_topic() throws Exception {
    shop.installSchema();
    ConnectorFile connector = shop.connector("outbox-cdc.json");
    shop.start(connector);
    shop.rest().stop(shop.name());
    shop.rest().put(connector.with("topic.heartbeat.prefix", "absent"));

    assertThat(shop.ctl().run("doctor", "--production").exits(1).out())
        .contains("topic-missing", "topic absent.");
  }

  private List<String> rules() {
    return shop.ctl()
        .run("doctor", "--production", "-o", "json")
        .exits(1)
        .json()
        .findValuesAsText("rule");
  }
}
