package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.schema.SchemaScripts;

/** The rehearsal of {@code install --adopt}, and {@code uninstall --adopt}. */
@Tag("extended")
class AdoptIT {

  private static final String TABLE =
      """
      CREATE TABLE events (id bigserial PRIMARY KEY, aggregate_type text DEFAULT 'order', aggregate_id text DEFAULT '1',
        event_type text DEFAULT 'Placed', payload jsonb DEFAULT '{}', created_at timestamptz DEFAULT now(), published_at timestamptz)\
      """;
  private static final String INSERT = "INSERT INTO events DEFAULT VALUES";
  private static final String PENDING = "--adopt-arg=waiting=state = 'pending'";

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_refuse_before_the_first_step_then_adopt_and_undo() throws Exception {
    shop.run(TABLE, INSERT);
    Ctl ctl = shop.ctl().withoutConnect();
    List<String> before = shop.texts(InstallIT.LEFTOVERS);
    assertThat(ctl.run("install", "--yes", "--adopt=events").exits(1).text())
        .contains("--adopt-arg send_unpublished=true")
        .doesNotContain("Step 1");
    shop.run(
        "ALTER TABLE events ADD state text DEFAULT 'pending'",
        "INSERT INTO events (state) VALUES ('cancelled')");
    assertThat(ctl.run("install", "--yes", "--adopt=events").exits(1).err())
        .contains("--adopt-arg \"waiting=published_at IS NULL AND state = 'pending'\"");
    assertThat(ctl.run("install", "--dry-run", "--adopt=events", PENDING).exits(0).out())
        .contains("1 to send, 1 to skip", "trial row was inserted");
    assertThat(shop.texts(InstallIT.LEFTOVERS)).containsExactlyInAnyOrderElementsOf(before);

    ctl.run("install", "--yes", "--relay=polling", "--adopt=events", PENDING).exits(0);
    shop.run(INSERT);
    ctl.run("uninstall", "--yes", "--adopt=events", "--mark=state = 'sent'").exits(0);
    shop.run(INSERT);

    assertThat(shop.texts("SELECT headers ->> '__outbox.id' FROM outbox ORDER BY position"))
        .containsExactly("1", "3");
    assertThat(shop.texts("SELECT state FROM events ORDER BY id"))
        .containsExactly("sent", "cancelled", "sent", "pending");
  }

  @Test
  void should_adopt_a_partitioned_table_beside_a_type_named_outbox_status() throws Exception {
    shop.run(
        "CREATE TYPE outbox_status AS ENUM ('NEW')",
        TABLE + " PARTITION BY HASH (id)",
        "CREATE TABLE part PARTITION OF events FOR VALUES WITH (MODULUS 1, REMAINDER 0)");
    Ctl ctl = shop.ctl().withoutConnect();

    ctl.run("install", "--yes", "--relay=polling", "--adopt=events").exits(0);
    shop.run(INSERT);

    assertThat(shop.texts("SELECT count(*) FROM outbox_connect.outbox")).containsExactly("1");
    assertThat(ctl.run("doctor").out()).doesNotContain("grants-unrelated");
  }

  @Test
  void should_rehearse_after_the_upgrade_and_examine_released_adoptions() throws Exception {
    for (SchemaScripts.Script script : SchemaScripts.OUTBOX.scripts().subList(0, 11)) {
      shop.run(script.text());
    }
    shop.run(
        SchemaScripts.ADMIN.scripts().get(0).text(),
        "SELECT outbox_set_relay('polling')",
        TABLE,
        "CALL outbox_adopt('events')",
        "ALTER TABLE events ADD state text DEFAULT 'pending'");
    Ctl ctl = shop.ctl().withoutConnect();

    assertThat(ctl.run("doctor").exits(1).out()).contains("schema-outdated");
    assertThat(ctl.run("install", "--dry-run", "--adopt=events", PENDING).exits(0).err())
        .contains("rehearsed only after the upgrade");
    ctl.run("install", "--yes").exits(0);
    assertThat(ctl.run("install", "--dry-run", "--adopt=events", PENDING).exits(0).out())
        .contains("0 to send");
    assertThat(ctl.run("doctor").exits(1).out()).contains("adoption-waiting");
    ctl.run("install", "--yes", "--adopt=events", PENDING).exits(0);
    assertThat(ctl.run("doctor").out()).doesNotContain("adoption-");
  }
}
