package org.outboxconnect.operations.internal.doctor;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.stack.postgres.PostgresServer;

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

  private List<String> rules() {
    return shop.ctl()
        .run("doctor", "--production", "-o", "json")
        .exits(1)
        .json()
        .findValuesAsText("rule");
  }
}
