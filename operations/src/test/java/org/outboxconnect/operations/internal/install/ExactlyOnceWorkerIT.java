package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.WorkFolder;

/** Each task on an exactly-once worker needs a transactional ID, and a standby is idle there. */
@Tag("extended")
class ExactlyOnceWorkerIT {

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_add_no_standby_and_remove_none() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        KafkaBroker broker = KafkaBroker.start(folder);
        ConnectCluster connect = exactlyOnceWorker(folder, broker)) {
      Ctl ctl =
          shop.ctl()
              .with("OUTBOXCTL_CONNECT", connect.worker(0).restUrl())
              .with("OUTBOXCTL_BOOTSTRAP_SERVER", broker.bootstrapServers());

      install(ctl, "heartbeat.interval.ms=500");
      assertThat(tasks(connect)).as("of a new connector").isEqualTo(1);

      install(ctl, "heartbeat.interval.ms=600");
      assertThat(tasks(connect)).as("after a change").isEqualTo(1);

      install(ctl, "tasks.max=2");
      install(ctl, "heartbeat.interval.ms=700");
      assertThat(tasks(connect)).as("of a stored connector with two").isEqualTo(2);
    }
  }

  /** The command succeeds only if its test event arrives. */
  private void install(Ctl ctl, String setting) {
    ctl.run("install", "--yes", "--name", shop.name(), "--set", setting).exits(0);
  }

  private int tasks(ConnectCluster connect) {
    return connect.rest().config(shop.name()).get("tasks.max").asInt();
  }

  private static ConnectCluster exactlyOnceWorker(WorkFolder folder, KafkaBroker broker) {
    String version = System.getProperty("outbox.version");
    return ConnectCluster.builder()
        .pluginArchive(
            Installation.ROOT.resolve("connect-plugin/target/outbox-connect-" + version + ".zip"))
        .workerProperties(Installation.ROOT.resolve("connector-configs/worker.properties"))
        .workerSetting("exactly.once.source.support", "enabled")
        .start(folder, broker.bootstrapServers());
  }
}
