package org.outboxconnect.connect.internal.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import io.debezium.transforms.outbox.EventRouter;
import java.io.StringReader;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.connect.data.Struct;
import org.apache.kafka.connect.source.SourceRecord;
import org.apache.kafka.connect.transforms.Transformation;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.connect.internal.CheckedStruct;
import org.outboxconnect.connect.internal.cdc.change.ChangeInspector;
import org.outboxconnect.connect.internal.cdc.config.CdcConfig;
import org.outboxconnect.smt.IsOutboxInsert;
import org.outboxconnect.smt.OutboxGuard;
import org.outboxconnect.smt.OutboxHeaders;
import org.outboxconnect.stack.process.Wait;
import org.postgresql.PGConnection;

/** Both readers read the same generated slot, and the SMT chain has to give the same records. */
@Tag("extended")
class ReadersAgreeIT {

  private static final int LAST = 424_242;
  private static final int SHARDS = 2;
  private static final List<String> TEXTS =
      List.of("a", "", " ", "ä€😀", "it's \"x\"\\", "\n\t", "null");
  private static final List<String> EXTRAS =
      List.of(
          "text DEFAULT 'ä'",
          "varchar(9)",
          "bigint DEFAULT -7",
          "smallint DEFAULT 1",
          "boolean DEFAULT true",
          "uuid DEFAULT gen_random_uuid()",
          "timestamptz DEFAULT '2026-03-04 05:06:07.1+02'",
          "timestamptz DEFAULT '2026-03-04 05:06:07Z'",
          "jsonb DEFAULT '[1]'",
          "bytea DEFAULT '\\x00ff'");

  private final Random random = new Random(Long.getLong("cdc.seed", 1));

  @Test
  void should_give_identical_records_and_offsets() throws Exception {
    try (CdcDatabase database = new CdcDatabase(19)) {
      database.run(
          "SELECT outbox_create_partitioned('public', 'sharded', 1, 's', 's', %d)"
              .formatted(SHARDS));
      database.install("SET outbox.table_name = sharded");
      generate(database, List.of("outbox", "sharded"));

      for (String slot : List.of("outbox", "s_2_0", "s_2_1")) {
        compare(database, slot);
      }
      assertThat(sources(database, true))
          .hasSizeGreaterThan(20)
          .isEqualTo(sources(database, false));
    }
  }

  /** Its publications have no column lists, so the readers see every change of a table. */
  @Test
  void should_do_so_on_postgresql_14() throws Exception {
    try (CdcDatabase database = new CdcDatabase(14)) {
      database.run("SELECT outbox_create_partitioned('public', 'daily', 1)");
      database.install("SET outbox.table_name = daily");
      generate(database, List.of("outbox", "daily"));

      compare(database, "outbox");
    }
  }

  private void generate(CdcDatabase database, List<String> tables) throws Exception {
    try (Connection connection = database.connect()) {
      connection.setAutoCommit(false);
      for (int step = 0; step < 300; step++) {
        change(connection, pick(tables));
        switch (random.nextInt(8)) {
          case 0 -> connection.rollback();
          case 1, 2, 3 -> connection.commit();
          default -> {}
        }
      }
      connection.commit();
    }
    for (String table : tables) {
      database.write(table + "_append", LAST, LAST + 6); // for each shard
    }
    // Each reader settles the rows. It streams them nevertheless, because they follow the baseline.
    assertThat(database.texts("SELECT DISTINCT baseline FROM outbox_baselines"))
        .containsExactly("0");
  }

  private void change(Connection connection, String table) throws Exception {
    String key = "k" + pick(TEXTS) + random.nextInt(9);
    switch (random.nextInt(12)) {
      case 0 -> {
        int extra = random.nextInt(EXTRAS.size());
        String change =
            random.nextInt(3) == 0
                ? "DROP IF EXISTS extra_" + extra
                : "ADD IF NOT EXISTS extra_%d %s".formatted(extra, EXTRAS.get(extra));
        CdcDatabase.run(connection, "ALTER TABLE %s %s".formatted(table, change));
      }
      case 1 ->
          CdcDatabase.run(
              connection,
              "SELECT pg_logical_emit_message(%s, '%s', 'junk')"
                  .formatted(
                      random.nextBoolean(),
                      pick(List.of("outbox.public.outbox", "OUTBOX.x", "other"))));
      case 2 ->
          connection
              .unwrap(PGConnection.class)
              .getCopyAPI()
              .copyIn(
                  "COPY %s (id, aggregate_type, aggregate_id, event_type, payload) FROM STDIN (FORMAT csv)"
                      .formatted(table),
                  new StringReader(
                      Stream.generate(() -> "%s,order,a,Copied,1\n".formatted(UUID.randomUUID()))
                          .limit(3)
                          .collect(Collectors.joining())));
      case 3 ->
          CdcDatabase.run(
              connection,
              "SAVEPOINT s; UPDATE %s SET event_type = 'Changed' WHERE aggregate_id = 'a'; RELEASE s"
                  .formatted(table));
      default -> {
        String function =
            table
                + pick(table.equals("outbox") ? List.of("_write", "_append") : List.of("_append"));
        try (PreparedStatement write =
            connection.prepareStatement(
                "SELECT %s('order'::text, ?::text, 'Placed'::text, jsonb_build_object('a', ?::text), headers => jsonb_build_object('note', ?::text))"
                    .formatted(function))) {
          write.setString(1, key);
          // Random digits do not compress, so PostgreSQL stores them outside the row.
          write.setString(
              2,
              random.nextInt(6) == 0 ? new BigInteger(40_000, random).toString(36) : pick(TEXTS));
          write.setString(3, pick(TEXTS));
          write.execute();
        }
      }
    }
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private static void compare(CdcDatabase database, String slot) throws Exception {
    List<String> expected = read(database, slot, "debezium");

    assertThat(expected).hasSizeGreaterThan(20);
    assertThat(read(database, slot, "direct"))
        .zipSatisfy(expected, (direct, debezium) -> assertThat(direct).isEqualTo(debezium));
  }

  /** Without the field that only the fast path has. */
  private static List<String> sources(CdcDatabase database, boolean fast) throws Exception {
    List<SourceRecord> changes =
        changes(database, "outbox", CdcConfig.FAST_PATH, String.valueOf(fast));
    List<Object> sources =
        changes.stream().map(change -> ChangeInspector.field(change.value(), "source")).toList();
    assertThat(
            changes.stream()
                .map(change -> ChangeInspector.field(change.value(), "source"))
                .anyMatch(CheckedStruct.class::isInstance))
        .as("has copies")
        .isEqualTo(fast);
    return sources.stream()
        .filter(source -> ChangeInspector.field(source, "txId") != null)
        .map(source -> source.toString().replaceFirst(",ts_usec=\\d+", ""))
        .toList();
  }

  private static List<String> read(CdcDatabase database, String slot, String reader)
      throws Exception {
    List<Transformation<SourceRecord>> chain =
        List.of(configured(new OutboxGuard<>(), Map.of("on.violation", "quarantine")));
    List<Transformation<SourceRecord>> routing =
        List.of(
            configured(new OutboxHeaders<>(), Map.of("cloudevents.source", "/shop")),
            configured(
                new EventRouter<>(),
                Map.of(
                    "table.field.event.key", "aggregate_id", "route.by.field", "aggregate_type")));
    IsOutboxInsert<SourceRecord> isInsert = new IsOutboxInsert<>();
    List<String> records = new ArrayList<>();
    for (SourceRecord change : changes(database, slot, "reader", reader)) {
      SourceRecord record = apply(chain, change);
      record = record != null && isInsert.test(record) ? apply(routing, record) : record;
      if (record != null && !record.topic().startsWith("__debezium-heartbeat")) {
        records.add(describe(record) + columnsOf(change));
      }
    }
    return records;
  }

  private static List<SourceRecord> changes(
      CdcDatabase database, String slot, String key, String value) throws Exception {
    List<SourceRecord> changes = new ArrayList<>();
    Wait.require(
        "an idle slot",
        DrivenCdcTask.TIMEOUT,
        () -> !database.has("SELECT 1 FROM pg_replication_slots WHERE active"));
    try (DrivenCdcTask task =
        new DrivenCdcTask(
            database.settings(key, value, "slot.name", slot, "publication.name", slot))) {
      task.confirms = false;
      task.topics =
          change -> {
            changes.add(change);
            return change.topic();
          };
      task.pollUntil(() -> task.payloads.stream().anyMatch(payload -> payload >= LAST));
      task.await(0);
    }
    return changes;
  }

  private static Transformation<SourceRecord> configured(
      Transformation<SourceRecord> smt, Map<String, String> settings) {
    smt.configure(settings);
    return smt;
  }

  private static SourceRecord apply(List<Transformation<SourceRecord>> chain, SourceRecord change) {
    SourceRecord record = change;
    for (Transformation<SourceRecord> smt : chain) {
      record = record == null ? null : smt.apply(record);
    }
    return record;
  }

  /**
   * Leaves out the LSN of the previous commit, because only Debezium sees the transactions that
   * have nothing but a logical decoding message.
   */
  private static String describe(SourceRecord record) {
    Map<String, Object> offset = new TreeMap<>(record.sourceOffset());
    offset.keySet().removeAll(Set.of("outbox_session", "lsn_commit"));
    List<String> parts =
        new ArrayList<>(
            List.of(record.topic(), text(record.key()), text(record.value()), offset.toString()));
    record.headers().forEach(header -> parts.add(header.key() + "=" + text(header.value())));
    return parts.toString();
  }

  /** EventRouter can be told to send any of them. */
  private static List<String> columnsOf(SourceRecord change) {
    return ChangeInspector.field(change.value(), "after") instanceof Struct row
        ? row.schema().fields().stream()
            .map(column ->
                "%s=%s (optional: %s, default: %s)"
                    .formatted(
                        column.name(),
                        text(row.get(column)),
                        column.schema().isOptional(),
                        column.schema().defaultValue()))
            .toList()
        : List.of();
  }

  private static String text(Object value) {
    return value instanceof ByteBuffer buffer
        ? text(Utils.toArray(buffer))
        : value instanceof byte[] bytes ? HexFormat.of().formatHex(bytes) : String.valueOf(value);
  }
}
