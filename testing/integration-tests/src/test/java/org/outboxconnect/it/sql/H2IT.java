package org.outboxconnect.it.sql;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.relay.OutboxRelay;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;
import org.outboxconnect.stack.sql.SqlProduct;

class H2IT extends AnySqlDatabaseIT {
  H2IT() {
    super(SqlProduct.H2);
  }

  @Test
  @Tag("ci")
  void should_refuse_a_relay_for_another_kafka_cluster() {
    try (WorkFolder folder = WorkFolder.create();
        KafkaBroker other =
            KafkaBroker.builder().setting("cluster.id", "YW5vdGhlci1jbHVzdGVyMQ").start(folder);
        OutboxRelay first = database.relay().start()) {
      Wait.require("its buckets", TestDatabase.PATIENCE, () -> first.health().buckets() == 64);

      assertThatThrownBy(
              database.relay().kafka(Map.of("bootstrap.servers", other.bootstrapServers()))::start)
          .hasMessageContaining("another Kafka cluster");
      database.relay().start().close();
    }
  }
}
