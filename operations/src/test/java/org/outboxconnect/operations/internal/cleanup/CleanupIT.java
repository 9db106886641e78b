package org.outboxconnect.operations.internal.cleanup;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.stack.process.Wait;

@Tag("extended")
class CleanupIT {

  @RegisterExtension final Installation db = new Installation();

  @BeforeEach
  void install() throws SQLException {
    db.installSchema();
  }

  @Test
  void should_delete_only_expired_published_rows_and_only_after_confirmation() throws Exception {
    db.append(1, 9, 3);
    db.run(
        "UPDATE outbox SET created_at = now() - interval '30 days'",
        "UPDATE outbox SET published_at = now() - interval '8 days' WHERE position <= 3",
        "UPDATE outbox SET published_at = now() - interval '6 days' WHERE position IN (4, 5)",
        "CREATE ROLE %s_job LOGIN PASSWORD 'pw' IN ROLE outbox_housekeeper".formatted(db.name()));
    Ctl ctl = db.ctl().withoutKafka().with("OUTBOXCTL_URL", db.url(db.name() + "_job", "pw"));

    assertThat(ctl.run("cleanup", "--dry-run").exits(0).text())
        .contains("--keep 7d keeps", "inbox is not pruned");
    assertThat(ctl.run("cleanup").exits(2).err()).contains("add --yes");
    ctl.answering("n").run("cleanup").exits(1);
    assertThat(db.texts("SELECT count(*) FROM outbox")).containsExactly("9");

    assertThat(ctl.answering("y").run("cleanup").exits(0).out()).contains("deleted 3 rows");
    ctl.run("cleanup", "--keep", "0s", "--yes").exits(0);
    ctl.run("cleanup", "--keep", "0s", "--yes").exits(0);
    assertThat(db.texts("SELECT position FROM outbox ORDER BY 1"))
        .containsExactly("6", "7", "8", "9");
  }

  @Test
  void should_prune_the_inbox_only_if_kafka_cannot_redeliver() throws Exception {
    Installation.broker().createTopic(db.topic(), 1);
    db.run(
        "INSERT INTO inbox_progress VALUES ('shipping', '%s', 0, 0, 0, gen_random_uuid())"
            .formatted(db.topic()),
        "INSERT INTO inbox SELECT 'shipping', gen_random_uuid(), now() - days * interval '1 day' FROM unnest('{3,40}'::int[]) AS days");

    assertThat(db.ctl().run("cleanup", "--inbox-keep", "2d", "--yes").exits(1).err())
        .contains("Nothing was pruned", db.topic());
    assertThat(db.texts("SELECT count(*) FROM inbox")).containsExactly("2");

    assertThat(db.ctl().run("cleanup", "--yes").exits(0).out()).contains("inbox: deleted 1 rows");
  }

  @Test
  void should_fail_when_it_cannot_prune_the_inbox() throws Exception {
    db.run("INSERT INTO inbox VALUES ('shipping', gen_random_uuid(), now() - interval '40 days')");

    assertThat(db.ctl().withoutKafka().run("cleanup", "--inbox-keep", "2d", "--yes").exits(1).err())
        .contains("add --bootstrap-server");
    assertThat(db.ctl().run("cleanup", "--yes").exits(1).err()).contains("its topics are unknown");
  }

  @Test
  void should_keep_running_after_failures_and_cover_new_outboxes(@TempDir Path folder)
      throws Exception {
    Path log = folder.resolve("log");
    db.run(
        "INSERT INTO outbox (id, aggregate_type, aggregate_id, event_type, payload, created_at, published_at)"
            + " VALUES (gen_random_uuid(), 'order', '1', 'Placed', '{}', '2020-01-01', now())");
    db.start(db.connector("outbox-cdc.json"));
    Process job =
        db.ctl().withoutKafka().start(log, "cleanup", "--keep", "0s", "--every", "1s", "--yes");
    try {
      Wait.require(
          "the first round",
          Installation.DEADLINE,
          () -> Files.readString(log).contains("deleted 1 rows"));
      db.run("ALTER FUNCTION outbox_cleanup RENAME TO hidden");
      Wait.require(
          "a failed round",
          Installation.DEADLINE,
          () -> Files.readString(log).contains("does not exist"));
      db.run(
          "ALTER FUNCTION hidden RENAME TO outbox_cleanup",
          "SELECT outbox_create_partitioned('public', 'daily', days_ahead => 1, slot_name => 'daily', publication_name => 'daily')");
      db.append(1, 5, 1);

      db.await("SELECT count(*) = 0 FROM outbox");
      db.await("SELECT count(*) > 6 FROM pg_inherits WHERE inhparent = 'daily'::regclass");
      assertThat(db.records(db.topic(), 5)).hasSize(5);
    } finally {
      job.destroyForcibly().waitFor();
    }
  }
}
