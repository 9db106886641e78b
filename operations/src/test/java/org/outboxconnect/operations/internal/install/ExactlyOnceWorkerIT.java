package org.outboxconnect.operations.internal.install;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.outboxconnect.operations.internal.Ctl;
import org.outboxconnect.operations.internal.Installation;
import org.outboxconnect.stack.connect.ConnectCluster;
import org.outboxconnect.stack.connect.ConnectorStatus.Task;
import org.outboxconnect.stack.kafka.KafkaBroker;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.stack.process.WorkFolder;

/** Each task on an exactly-once worker needs a transactional ID, and a standby is idle there. */
@Tag("extended")
class ExactlyOnceWorkerIT {

  @RegisterExtension final Installation shop = new Installation();

  @Test
  void should_add_no_standby_and_keep_a_connector_with_one_delivering() throws Exception {
    try (WorkFolder folder = WorkFolder.create();
        KafkaBroker broker = brokerWithAcls(folder);
        Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrapServers()));
        ConnectCluster connect = exactlyOnceWorker(folder, broker)) {
      allow(admin, "User:ANONYMOUS", 0);
      allow(admin, "User:other", 1);
      Ctl ctl =
          shop.ctl()
              .with("OUTBOXCTL_CONNECT", connect.worker(0).restUrl())
              .with("OUTBOXCTL_BOOTSTRAP_SERVER", broker.bootstrapServers());

      install(ctl, "heartbeat.interval.ms=500");
      assertThat(tasks(connect)).as("of a new connector").isEqualTo(1);

      install(ctl, "heartbeat.interval.ms=600");
      assertThat(tasks(connect)).as("after a change").isEqualTo(1);

      ctl.run("install", "--yes", "--name", shop.name(), "--set", "tasks.max=2");
      Wait.require(
          "task 1 to lack its transactional ID",
          Installation.DEADLINE,
          () -> states(connect).equals(List.of("RUNNING", "FAILED")));
      for (String setting : List.of("tasks.max=1", "heartbeat.interval.ms=700")) {
        Ctl.Result refused = ctl.run("install", "--yes", "--name", shop.name(), "--set", setting);
        assertThat(connect.rest().status(shop.name()).traces()).doesNotContain("zombie fencing");
        assertThat(refused.err()).contains("GROUP_ID-%s-".formatted(shop.name()));
      }
      shop.write(1, 1);
      shop.await("SELECT count(*) = 0 FROM outbox WHERE aggregate_id = 'a'");

      allow(admin, "User:ANONYMOUS", 1);
      connect.rest().restartTask(shop.name(), 1);
      Wait.require(
          "task 1", Installation.DEADLINE, () -> connect.rest().status(shop.name()).running());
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

  private List<String> states(ConnectCluster connect) {
    return connect.rest().status(shop.name()).tasks().stream().map(Task::state).toList();
  }

  /** Allows a task's transactional ID to one principal, and thereby to no other. */
  private void allow(Admin admin, String principal, int task) throws Exception {
    String id = "workers-%s-%d".formatted(shop.name(), task);
    AclBinding acl =
        new AclBinding(
            new ResourcePattern(ResourceType.TRANSACTIONAL_ID, id, PatternType.LITERAL),
            new AccessControlEntry(principal, "*", AclOperation.WRITE, AclPermissionType.ALLOW));
    admin.createAcls(List.of(acl)).all().get();
    Wait.require(
        "the ACL",
        Installation.DEADLINE,
        () -> !admin.describeAcls(acl.toFilter()).values().get().isEmpty());
  }

  private static KafkaBroker brokerWithAcls(WorkFolder folder) {
    return KafkaBroker.builder()
        .setting("authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer")
        .setting("allow.everyone.if.no.acl.found", "true")
        .start(folder);
  }

  private static ConnectCluster exactlyOnceWorker(WorkFolder folder, KafkaBroker broker) {
    String version = System.getProperty("outbox.version");
    return ConnectCluster.builder()
        .pluginArchive(
            Installation.ROOT.resolve("connect-plugin/target/outbox-connect-" + version + ".zip"))
        .workerProperties(Installation.ROOT.resolve("connector-configs/worker.properties"))
        .workerSetting("group.id", "workers")
        .workerSetting("exactly.once.source.support", "enabled")
        .start(folder, broker.bootstrapServers());
  }
}
