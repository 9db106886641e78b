package org.outboxconnect.operations.internal.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.InputStream;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.client.Inbox;
import org.outboxconnect.client.OutboxEvent;
import org.outboxconnect.client.OutboxHousekeeping;
import org.outboxconnect.client.OutboxWriter;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.schema.SchemaScripts;

/**
 * A role with CREATE on the outbox's schema can overload our functions. PostgreSQL prefers the
 * overload if it matches more arguments exactly, and runs it with the caller's privileges. So each
 * call must have the exact types, although the driver binds a string as varchar.
 */
@Tag("extended")
class OverloadsIT {

  private static final String SPRUNG = "A planted overload of ";

  /**
   * Plants, for each parameter of each function, overloads that differ only there: with every type
   * that a careless caller could pass. A parameter with a default also gets one for a named call.
   * Beside an overload of a write function, installing refuses; SearchPathIT covers those.
   */
  private static final String PLANT =
      """
      DO $plant$ DECLARE command text; BEGIN
        FOR command IN
          WITH parameters AS (
            SELECT pg_proc.oid, proname, number, type, number > pronargs - pronargdefaults AS has_default,
              (SELECT name FROM unnest(proargnames, coalesce(proargmodes, '{}')) WITH ORDINALITY AS all_modes (name, mode, place)
               WHERE mode IS NULL OR mode IN ('i', 'b') ORDER BY place OFFSET number - 1 LIMIT 1) AS name
            FROM pg_proc, unnest(proargtypes::regtype[]) WITH ORDINALITY AS argument (type, number)
            WHERE pronamespace = 'public'::regnamespace AND proname ~ '^(out|in)box_' AND proname !~ '^outbox_(write|append)')
          SELECT format('CREATE FUNCTION public.%I(%s) RETURNS text LANGUAGE plpgsql AS $$ BEGIN RAISE %L, %1$L; END $$', changed.proname, (
              SELECT string_agg(
                  format('%I %s%s', name, CASE number WHEN changed.number THEN other ELSE type END,
                    CASE WHEN has_default AND (number > changed.number OR is_named AND number < changed.number) THEN ' DEFAULT NULL' END),
                  ', ' ORDER BY is_named AND has_default AND number <> changed.number, number)
              FROM parameters WHERE oid = changed.oid), 'A planted overload of % has run')
          FROM parameters AS changed, unnest('{f, t}'::boolean[]) AS is_named,
            unnest(CASE type::text
              WHEN 'text' THEN '{varchar, name}' WHEN 'name' THEN '{varchar, text}' WHEN 'regclass' THEN '{varchar, text, oid}'
              WHEN 'bigint' THEN '{integer, text}' WHEN 'integer' THEN '{smallint, text}' WHEN 'text[]' THEN '{varchar[], text}'
              ELSE '{text}' END::regtype[]) AS other
          WHERE NOT is_named OR has_default AND type <> 'text'::regtype
        LOOP
          BEGIN
            EXECUTE command;
          EXCEPTION WHEN duplicate_function THEN
          END;
        END LOOP;
      END $plant$
      """;

  /** Uninstalling never drops a user's function, so it refuses while one takes a row of ours. */
  private static final String DROP_OVERLOADS_THAT_TAKE_ROWS =
      """
      DO $$ DECLARE overload regprocedure; BEGIN
        FOR overload IN
          SELECT DISTINCT pg_proc.oid FROM pg_proc JOIN pg_depend ON classid = 'pg_proc'::regclass AND objid = pg_proc.oid
          WHERE refclassid = 'pg_type'::regclass AND strpos(prosrc, '%s') > 0
        LOOP
          EXECUTE 'DROP FUNCTION ' || overload;
        END LOOP;
      END $$
      """
          .formatted(SPRUNG);

  @RegisterExtension final Installation shop = new Installation();
  private long logStart;

  @AfterEach
  void requireThatNoneRan() throws Exception {
    // Skip the earlier part of the log without reading it, because other tests share the server.
    try (InputStream log = Files.newInputStream(shop.postgres().logFile())) {
      log.skipNBytes(logStart);
      assertThat(new String(log.readAllBytes(), UTF_8).lines())
          .filteredOn(line -> line.contains("ERROR:  " + SPRUNG))
          .isEmpty();
    }
  }

  @Test
  void should_run_none_under_cdc() throws Exception {
    shop.installSchema();
    plant();
    shop.start(
        shop.connector("outbox-cdc.json").with("transforms.guard.aggregate.types", shop.name()));
    writeAndPark();

    shop.rest().stop(shop.name());
    awaitIdleSlot();
    shop.append(1, 1, 1);
    assertThat(run("spill --yes").out()).contains("Dropped");
    shop.rest().resume(shop.name());
    shop.records(shop.topic(), 3);
    shop.await(
        "SELECT active FROM pg_replication_slots WHERE slot_name = 'outbox' AND confirmed_flush_lsn IS NOT NULL");
    operate();

    shop.rest().stop(shop.name());
    awaitIdleSlot();
    run("drop-slot --yes");
    shop.append(2, 2, 1);
    shop.ctl().run("recover", "--yes");
    assertThat(shop.texts("SELECT 1 FROM pg_replication_slots WHERE slot_name = 'outbox'"))
        .isNotEmpty();
    shop.ctl().run("uninstall", "--dry-run");
  }

  @Test
  void should_run_none_under_polling_and_adoption() throws Exception {
    try (Connection owner = shop.dataSource().getConnection()) {
      SchemaScripts.OUTBOX.apply(owner);
      SchemaScripts.INBOX.apply(owner);
    }
    shop.run(
        "CREATE TABLE events (id bigserial PRIMARY KEY, aggregate_id text, event_type text, payload jsonb)");
    plant();
    run(
        "install --yes --relay polling --no-test-event --set aggregate.types=%s --connector %1$s"
            .formatted(shop.name()));
    writeAndPark();
    operate();

    run(
        "install --yes --no-test-event --adopt events --adopt-arg send_unpublished=true --adopt-arg columns={} --adopt-arg aggregate_type="
            + shop.name());
    shop.ctl().run("doctor");
    shop.run(DROP_OVERLOADS_THAT_TAKE_ROWS);
    run("uninstall --yes --discard-undelivered");
  }

  private void plant() throws Exception {
    shop.run(PLANT);
    assertThatThrownBy(() -> shop.run("SELECT outbox_spill_obstacle('outbox'::varchar)"))
        .hasMessageContaining(SPRUNG);
    logStart = Files.size(shop.postgres().logFile());
  }

  private void writeAndPark() throws SQLException {
    try (Connection service = shop.dataSource().getConnection()) {
      service.setAutoCommit(false);
      OutboxWriter writer = OutboxWriter.builder().build();
      OutboxEvent event = OutboxEvent.of(shop.name(), "1", "Placed", "{}");
      writer.append(service, event);
      writer.append(service, OutboxEvent.of("unlisted", "1", "Placed", "{}"));
      Inbox.forConsumer("shipping").recordAll(service, List.of(event.id(), UUID.randomUUID()));
      service.commit();
    }
    shop.await("SELECT parked_events = 1 FROM outbox_status");
    String parked = shop.texts("SELECT parked_event_id FROM outbox_status").get(0);
    run("parked list");
    run("parked retry --yes %s --set aggregate_type=%s".formatted(parked, shop.name()));
    shop.records(shop.topic(), 2);
  }

  /** The monitor reads an outbox with the statements of {@code status}. */
  private void operate() throws SQLException {
    shop.ctl().run("status");
    shop.ctl().run("doctor");
    assertThat(shop.ctl().run("cleanup", "--yes").exits(1).err()).contains("topics are unknown");
    shop.ctl().run("audit");
    shop.ctl().run("replay", "--yes", "--aggregate-type", shop.name());
    OutboxHousekeeping.of(shop.dataSource()).cleanUp();
  }

  private void awaitIdleSlot() {
    shop.await("SELECT NOT active FROM pg_replication_slots WHERE slot_name = 'outbox'");
  }

  private Ctl.Result run(String command) {
    return shop.ctl().run(command.split(" ", -1)).exits(0);
  }
}
