package org.outboxconnect.it.cdc;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/**
 * The gate's test of what a task infers about a real worker: which producer is its own, at which
 * event Connect has failed it, and that it can copy another plugin's SMT.
 */
@Tag("ci")
class SmtOutageIT {

  @RegisterExtension
  static final CdcPipeline PIPELINE =
      new CdcPipeline(stack -> stack.pluginFolder(FailingSmt.pluginFolder()));

  @Test
  void should_hold_one_topic_while_its_smt_fails_and_resume_in_order(@TempDir Path folder)
      throws Exception {
    Parking parking = new Parking(PIPELINE);
    Path outage = Files.createFile(folder.resolve("outage"));
    parking.write("outbox_write", "Enriched", "a", 1, 10);
    parking.write("outbox_write", "Enriched", "b", 2, 10);
    parking.write("outbox_write", "Enriched", "a", 3, 10);
    parking.write("outbox_write", "Enriched", "c", 4, 10);
    parking.write("outbox_write", "Plain", "a", 1, 10);
    PIPELINE
        .rest()
        .create(
            parking
                .connector("outbox-cdc.json")
                .with("transforms", "guard,headers,outbox,own")
                .with("transforms.own.type", FailingSmt.class.getName())
                .with("transforms.own.outage", outage.toString())
                .with("transforms.own.topic", "Enriched.events"));

    try (TopicReader plain = PIPELINE.reader("Plain.events");
        TopicReader enriched = PIPELINE.reader("Enriched.events")) {
      plain.await(1);
      PIPELINE.awaitStatus("problem_code = 'topic_held' AND parked_reason = 'RetriableException'");
      assertThat(PIPELINE.texts("SELECT parked_events FROM outbox_status")).containsExactly("2");

      Files.delete(outage);

      Parking.requireInOrder(enriched, Parking.numbers(1, 4));
      parking.awaitHeld(0);
    }
  }
}
