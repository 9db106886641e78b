package org.outboxconnect.simulation;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.outboxconnect.stack.postgres.PostgresServer;
import org.outboxconnect.stack.process.WorkFolder;

/** Shows that the simulation's model of copies, gaps and recovery behaves as the SQL does. */
@Tag("extended")
class ModelAgreementIT {

  private static final int DEFAULT_SEEDS = 10;
  private static final long FIRST = Long.getLong("agreement.first", 1);
  private static final int SEEDS = Integer.getInteger("agreement.seeds", DEFAULT_SEEDS);
  private static final AtomicInteger DATABASES = new AtomicInteger();
  private static PostgresServer server;

  @BeforeAll
  static void startServer() {
    server = PostgresServer.builder().start(WorkFolder.create());
  }

  @AfterAll
  static void stopServer() {
    server.close();
  }

  @Test
  void should_agree_with_postgresql_after_every_operation() throws SQLException {
    String steps = compare(FIRST, SEEDS, Defect.NONE);

    if (SEEDS >= DEFAULT_SEEDS) { // a single seed need not reach every case
      assertThat(steps)
          .containsPattern("settle copies.*\n  \\[[1-9]")
          .containsPattern("settle copies.*\n  \\[0, [1-9]")
          .containsPattern("restore a batch.*\n  [1-9].*copies=\\[[1-9]")
          .containsPattern("deliver fallback rows.*\n  \\[[1-9]")
          .containsPattern("sinceMicros=[1-9]");
    }
  }

  @Test
  void should_print_the_seed_and_its_steps_when_the_model_is_wrong() {
    assertThatThrownBy(
            () -> compare(1, DEFAULT_SEEDS, Defect.GAP_STARTS_AT_AN_UNACKNOWLEDGED_HEARTBEAT))
        .hasMessageContainingAll("-Dagreement.first=", "start a task", "but PostgreSQL has");
  }

  private static String compare(long first, int seeds, Defect defect) throws SQLException {
    List<String> steps = new ArrayList<>();
    for (long seed = first; seed < first + seeds; seed++) {
      try (ComparedPostgres postgres =
          new ComparedPostgres(server, "agreement_" + DATABASES.incrementAndGet())) {
        if (seed % 2 == 0) {
          postgres.useBookmarks();
        }
        steps.addAll(new OperationSequence(seed, new ComparedModel(defect), postgres).run());
      }
    }
    return String.join("\n", steps);
  }
}
