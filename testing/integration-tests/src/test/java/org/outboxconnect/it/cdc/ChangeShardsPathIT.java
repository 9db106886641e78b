package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.testing.Manual;
import org.outboxconnect.testing.RequiredTool;

/** From two shards to three while services write, by the commands of sharding.md. */
@Tag("extended")
@RequiredTool("psql")
class ChangeShardsPathIT {

  @RegisterExtension static final CdcPipeline PIPELINE = new CdcPipeline();

  @Test
  void should_lose_nothing_and_keep_the_order_and_not_hold_up_the_writers() throws Exception {
    ShardSet two = new ShardSet(PIPELINE, 2);
    two.replaceTheOnlyRelay();
    two.createConnectors();
    List<String> commands = Manual.marked("docs/operations/sharding.md", "change-shards");
    assertThat(commands).hasSize(2);

    try (ShardLoad load = ShardLoad.start(PIPELINE);
        TopicReader reader = PIPELINE.reader(ShardLoad.TOPIC)) {
      reader.await(1000);
      load.longestTransaction(); // from here on

      two.stopConnectors();
      ReadmeCommands.outboxctl(PIPELINE, "drop-slot");
      two.run(commands.get(0));
      assertThat(PIPELINE.texts("SELECT id FROM outbox"))
          .as("events of the old shards")
          .isNotEmpty();
      new ShardSet(PIPELINE, 3).createConnectors();
      two.deleteConnectors();
      two.run(commands.get(1));

      assertThat(load.longestTransaction()).isLessThan(Duration.ofSeconds(5));
      assertThat(PIPELINE.texts("SELECT slot_name FROM pg_replication_slots ORDER BY 1"))
          .containsExactly("outbox_3_0", "outbox_3_1", "outbox_3_2");
      reader.await(load.events());
      Map<String, List<Integer>> expected = ShardLoad.expected(load.stop());
      assertThat(ShardLoad.firsts(reader.awaitFirsts(expected))).isEqualTo(expected);
      PIPELINE.awaitEmpty("outbox");
      PIPELINE.awaitStatus("problem IS NULL AND possible_gap IS NULL");
    }
  }
}
