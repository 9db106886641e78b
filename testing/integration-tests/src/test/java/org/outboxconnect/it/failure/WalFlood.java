package org.outboxconnect.it.failure;

import java.sql.SQLException;
import org.outboxconnect.it.cdc.CdcPipeline;

/**
 * WAL of another table, beyond {@code max_slot_wal_keep_size}. It comes in quarters of that limit
 * and waits for the schedule after each, so that the result does not depend on the machine's speed.
 */
record WalFlood(CdcPipeline pipeline, int limitMegabytes, int totalMegabytes) {

  private static final String QUARTER =
      """
      DO $$
      DECLARE
        goal pg_lsn := pg_current_wal_insert_lsn() + %d * 1024 * 1024;
      BEGIN
        WHILE pg_current_wal_insert_lsn() < goal LOOP
          INSERT INTO ballast SELECT repeat('x', 1900) FROM generate_series(1, 500);
          COMMIT;
        END LOOP;
      END $$\
      """;

  interface Schedule {
    void run() throws Exception;
  }

  /** The checkpoints invalidate a slot that has exceeded the limit. */
  void run(Schedule schedule) throws Exception {
    pipeline.run("CREATE TABLE IF NOT EXISTS ballast (filler text)");
    pipeline.stack().postgres().set("max_slot_wal_keep_size", limitMegabytes + "MB");
    try {
      for (int done = 0; done < totalMegabytes; done += limitMegabytes / 4) {
        pipeline.run(QUARTER.formatted(limitMegabytes / 4), "TRUNCATE ballast", "CHECKPOINT");
        schedule.run();
      }
    } finally {
      pipeline.stack().postgres().set("max_slot_wal_keep_size", "-1");
    }
  }

  /** Empty if the slot does not exist. */
  String walStatus() throws SQLException {
    return String.join(
        "",
        pipeline.texts("SELECT wal_status FROM pg_replication_slots WHERE slot_name = 'outbox'"));
  }
}
