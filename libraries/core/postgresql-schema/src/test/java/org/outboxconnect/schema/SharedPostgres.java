package org.outboxconnect.schema;

import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** One server per version for all tests of this JVM; the end of the JVM stops it. */
final class SharedPostgres {

  private static final Map<Integer, PostgresServer> SERVERS = new ConcurrentHashMap<>();

  private SharedPostgres() {}

  static List<Integer> majors() {
    return Boolean.getBoolean("outbox.test.oldVersions") ? List.of(14, 19) : List.of(19);
  }

  static List<Integer> majorsWithOldestInSoak() {
    return skipsRepeats() ? List.of(19) : List.of(14, 19);
  }

  /** Shards need PostgreSQL 15. */
  static List<Integer> shardMajorsWithOldestInSoak() {
    return skipsRepeats() ? List.of(19) : List.of(15, 19);
  }

  private static boolean skipsRepeats() {
    return Boolean.getBoolean("outbox.test.skipRepeats");
  }

  static PostgresServer of(int major) {
    return SERVERS.computeIfAbsent(major, SharedPostgres::start);
  }

  private static PostgresServer start(int major) {
    return PostgresServer.builder()
        .major(major)
        .setting("max_prepared_transactions", "10")
        .start(WorkFolder.create());
  }
}
