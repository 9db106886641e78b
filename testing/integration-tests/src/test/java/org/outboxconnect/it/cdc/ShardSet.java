package org.outboxconnect.it.cdc;

import java.util.List;
import java.util.stream.IntStream;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.connect.ConnectorStatus;
import org.outboxconnect.stack.process.Wait;
import org.outboxconnect.testing.Manual;

/** The connectors that share the outbox of a pipeline, and the commands of sharding.md for them. */
record ShardSet(CdcPipeline pipeline, int number) {

  /**
   * Puts the set in the place of the one relay that the pipeline has prepared; none has run yet.
   */
  void replaceTheOnlyRelay() throws Exception {
    pipeline.run("SELECT pg_drop_replication_slot('outbox')", "DROP PUBLICATION outbox");
    for (String command : Manual.marked("docs/operations/sharding.md", "set-up-shards")) {
      run(
          command
              .replace("'public'", "'sales'")
              .replaceAll("shards(=| => )2", "shards$1" + number));
    }
  }

  /** Runs a command of the README at the root of the repository. */
  void run(String command) throws Exception {
    ReadmeCommands.run(pipeline, command);
  }

  List<String> names() {
    return IntStream.range(0, number).mapToObj(this::name).toList();
  }

  String name(int shard) {
    return "outbox_%d_%d".formatted(number, shard);
  }

  void createConnectors() {
    names().forEach(name -> pipeline.rest().create(connector(name)));
    names().forEach(name -> pipeline.rest().awaitRunning(name));
  }

  /** The packaged file of shard 0 of 2, with another suffix as the README says. */
  private ConnectorFile connector(String name) {
    ConnectorFile packaged = pipeline.packagedConnector("outbox-cdc-sharded.json");
    return ConnectorFile.parse(packaged.json().replace("outbox_2_0", name));
  }

  /** Returns when all tasks have ended and nobody reads the slots. */
  void stopConnectors() {
    names().forEach(pipeline.rest()::stop);
    names().forEach(this::awaitEnd);
  }

  void stopConnector(String name) {
    pipeline.rest().stop(name);
    awaitEnd(name);
  }

  private void awaitEnd(String name) {
    Wait.require(
        "the end of " + name,
        CdcPipeline.GENEROUS,
        () -> {
          ConnectorStatus status = pipeline.rest().status(name);
          return status.state().equals("STOPPED")
              && status.tasks().isEmpty()
              && pipeline
                  .texts(
                      "SELECT 1 FROM pg_replication_slots WHERE active AND slot_name = '%s'"
                          .formatted(name))
                  .isEmpty();
        });
  }

  void deleteConnectors() {
    for (String name : names()) {
      pipeline.rest().deleteOffsets(name);
      pipeline.rest().delete(name);
    }
  }
}
