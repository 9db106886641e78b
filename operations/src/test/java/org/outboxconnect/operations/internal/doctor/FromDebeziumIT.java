package org.outboxconnect.operations.internal.doctor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;

/** Follows docs/guides/migrating-from-debezium.md. */
@Tag("extended")
class FromDebeziumIT {

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_accept_the_previous_record_format_when_a_table_is_adopted() throws Exception {
    shop.run(
        "CREATE TABLE outboxevent (id uuid PRIMARY KEY, aggregatetype text NOT NULL, aggregateid text NOT NULL, type text NOT NULL, payload jsonb)",
        "CREATE ROLE previous_relay LOGIN REPLICATION PASSWORD 'secret'",
        "CREATE PUBLICATION dbz_publication FOR ALL TABLES",
        "SELECT pg_create_logical_replication_slot('debezium', 'pgoutput')",
        "INSERT INTO outboxevent VALUES (gen_random_uuid(), '%s', '42', 'Placed', '{\"total\": 12}')"
            .formatted(shop.name()));
    Ctl ctl = shop.ctl().with("OUTBOX_DB_PASSWORD", "secret");
    ctl.run(
            "install",
            "--yes",
            "--name=" + shop.name(),
            "--schema=outbox_connect",
            "--db-user=previous_relay",
            "--adopt=public.outboxevent",
            "--adopt-arg=slot_name=debezium",
            "--topic-pattern=outbox.event.${aggregate_type}",
            "--set=transforms.outbox.table.expand.json.payload=true",
            "--set=key.converter=org.apache.kafka.connect.json.JsonConverter",
            "--set=key.converter.schemas.enable=false",
            "--set=value.converter=org.apache.kafka.connect.json.JsonConverter",
            "--set=value.converter.schemas.enable=false",
            "--set=header.converter=")
        .exits(0);

    ConsumerRecord<String, String> record = shop.records("outbox.event." + shop.name(), 1).get(0);
    assertThat(record.key()).isEqualTo("\"42\"");
    assertThat(record.value()).isEqualTo("{\"total\":12}");
    assertThat(record.headers().lastHeader("eventType").value())
        .asString(UTF_8)
        .isEqualTo("Placed");
    assertThat(ctl.run("doctor").exits(0).err())
        .contains("table.expand.json.payload", "key.converter", "keep the setting");

    shop.run("DELETE FROM outbox_connect.outbox_adoptions");
    assertThat(ctl.run("doctor").exits(1).out())
        .contains("ERROR payload-expansion", "what consumers receive", "--ignore key-converter");
  }
}
