package org.outboxconnect.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.compatibility.Backoff.await;

import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.outboxconnect.stack.connect.ConnectorFile;

/** Replaces the current connectors with others, while each slot holds a probe and then events. */
final class ProbeSwitch {

  private static final String POLICY = "transforms.guard.on.violation";

  private final Pipeline pipeline;
  private final Database admin;
  private final Relays relays;
  private final List<ConnectorFile> connectors;
  private final List<String> probes = new ArrayList<>();

  ProbeSwitch(Pipeline pipeline) {
    this.pipeline = pipeline;
    admin = pipeline.databases.producerAdmin;
    relays = pipeline.relays;
    connectors = relays.currentPresets().stream().map(ProbeSwitch::withoutParking).toList();
  }

  /** Debezium's class cannot park. */
  private static ConnectorFile withoutParking(ConnectorFile connector) {
    return connector.value(POLICY).equals("park") ? connector.with(POLICY, "fail") : connector;
  }

  /** Follows "Debezium's own class" in the connector guide. */
  void toDebezium() throws Exception {
    stopWithProbes();

    for (ConnectorFile connector : connectors) {
      relays.rest().put(asDebezium(connector));
    }

    resumeAndCheck();
  }

  private static ConnectorFile asDebezium(ConnectorFile connector) {
    ConnectorFile file =
        Worker.read(Current.path("connector-configs/outbox-debezium.json"))
            .named(connector.name())
            .with(
                "heartbeat.action.query",
                "SELECT outbox_beat('%s')".formatted(connector.value("slot.name")));
    for (String key : connector.keys()) {
      if (key.matches("transforms.*|topic.prefix|slot.name|publication.name")) {
        file = file.with(key, connector.value(key));
      }
    }
    // With a list of types, a probe would be quarantined instead of published.
    return file.keys().contains("transforms.message.type")
        ? file.without("message.prefix.exclude.list")
            .with("transforms.guard.aggregate.types", Outbox.CUSTOM.aggregateType)
        : file;
  }

  /** Follows "Rolling back" in the manual. */
  void backTo(Release release) throws Exception {
    stopWithProbes();

    relays.restartOn(Worker.released(release), relays.shutDown());
    for (ConnectorFile connector : connectors) {
      relays.rest().put(connector);
    }

    resumeAndCheck();
    await("the marking of retained rows")
        .atMost(UpgradeIT.TIMEOUT)
        .until(
            () -> {
              pipeline.databases.runHousekeeping();
              return admin.column("SELECT id FROM outbox WHERE published_at IS NULL").isEmpty();
            });
  }

  private void stopWithProbes() throws SQLException {
    connectors.forEach(connector -> relays.rest().stop(connector.name()));
    Servers.awaitIdleSlots();
    for (Outbox outbox : Outbox.values()) {
      for (String slot : outbox.slots()) {
        writeProbe(outbox, slot);
      }
    }
    pipeline.writers.writeToAll();
  }

  private void writeProbe(Outbox outbox, String slot) throws SQLException {
    String id =
        admin
            .column(
                "SELECT probe FROM outbox_cdc_probe('%s', '%s')"
                    .formatted(slot, outbox.qualifiedName()))
            .get(0);
    assertThat(
            admin.column(
                """
                SELECT lsn FROM pg_logical_slot_peek_binary_changes('%1$s', NULL, NULL, 'proto_version', '1', 'publication_names', '%1$s')
                WHERE position('%2$s'::bytea IN data) > 0"""
                    .formatted(slot, id)))
        .as("probe %s in slot %s", id, slot)
        .hasSize(1);
    probes.add(id);
  }

  private void resumeAndCheck() {
    connectors.forEach(connector -> relays.rest().resume(connector.name()));
    relays.awaitRunning();
    pipeline.topics.awaitDelivery(pipeline.writers.committed());
    assertThat(pipeline.topics.topicsOf(probes)).as("topics that have a probe").isEmpty();
  }
}
