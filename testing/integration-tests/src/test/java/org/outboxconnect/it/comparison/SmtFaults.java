package org.outboxconnect.it.comparison;

import static org.assertj.core.api.Assertions.assertThat;
import static org.outboxconnect.it.cdc.CdcPipeline.GENEROUS;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.outboxconnect.stack.connect.ConnectorFile;
import org.outboxconnect.stack.process.Wait;

/** The situations in which a user's SMT throws. */
final class SmtFaults {

  private SmtFaults() {}

  /** Adds {@link UserSmt} to the end of both chains. */
  abstract static class WithUserSmt implements Situation {

    final List<Path> folders = new ArrayList<>();

    @Override
    public ConnectorFile configure(ConnectorFile connector, Path folder) {
      folders.add(folder);
      return connector
          .with("transforms", connector.value("transforms") + ",user")
          .with("transforms.user.type", UserSmt.class.getName())
          .with("transforms.user.folder", folder.toString());
    }

    @Override
    public HealthyPartitions healthyPartitions() {
      return HealthyPartitions.NONE;
    }

    /** Lets the SMT's service be down for this long. */
    void stopService(Trial trial, Duration length) throws IOException, SQLException {
      for (Path folder : folders) {
        Files.createFile(folder.resolve(UserSmt.OUTAGE));
      }
      trial.letFaultLast(length);
      for (Path folder : folders) {
        Files.delete(folder.resolve(UserSmt.OUTAGE));
      }
    }

    @Override
    public void verify(Trial trial) {
      assertThat(folders).allSatisfy(folder -> assertThat(folder.resolve(UserSmt.THROWN)).exists());
    }
  }

  static final class ServiceOutage extends WithUserSmt {

    @Override
    public String title() {
      return "An SMT throws for one topic for 10 s";
    }

    @Override
    public void strike(Trial trial) throws Exception {
      stopService(trial, Duration.ofSeconds(10));
    }
  }

  /** The outage fails the running task, and then every task that starts. */
  static final class FailedLogin extends WithUserSmt {

    @Override
    public String title() {
      return "An SMT logs in during `configure()`, and its service is down for 45 s";
    }

    @Override
    public ConnectorFile configure(ConnectorFile connector, Path folder) {
      return super.configure(connector, folder).with("transforms.user.logs.in", "true");
    }

    @Override
    public void strike(Trial trial) throws Exception {
      stopService(trial, Duration.ofSeconds(45));
      assertThat(trial.servers().folder(trial.ours().name()).resolve(UserSmt.LOGIN_FAILED))
          .exists();
    }
  }

  /** Both operators give the event up, so that the later ones can follow. */
  static final class PoisonedEvent extends WithUserSmt {

    private UUID poisoned;

    @Override
    public String title() {
      return "An SMT always throws `RetriableException` for one event, with 60 s of retries";
    }

    @Override
    public HealthyPartitions healthyPartitions() {
      return HealthyPartitions.OTHERS;
    }

    @Override
    public ConnectorFile configure(ConnectorFile connector, Path folder) {
      return super.configure(connector, folder).with("errors.retry.timeout", "60000");
    }

    @Override
    public void strike(Trial trial) throws Exception {
      String payload = "{\"%s\": true}".formatted(UserSmt.POISON);
      poisoned = trial.service().write(Service.STRUCK, payload);
    }

    @Override
    public Duration patience() {
      return Duration.ofSeconds(150);
    }

    @Override
    public Runbook ourRunbook(Trial trial) {
      Database database = trial.database();
      Operator operator = trial.ours().operator();
      return new Runbook(
          () -> database.isParked(poisoned),
          () -> {
            operator.giveUp(poisoned);
            operator.command(
                "discard the event", () -> database.outboxctl("parked discard " + poisoned));
          });
    }

    /** A restart would fail again, and a connector that tolerates errors would drop any event. */
    @Override
    public Runbook debeziumRunbook(Trial trial) {
      Side side = trial.debezium();
      ConnectorFile skipping =
          side.connector().with("errors.tolerance", "all").with("errors.retry.timeout", "0");
      return new Runbook(
          side::hasFailed,
          () -> {
            Instant failed = Instant.now();
            side.operator().giveUp(poisoned);
            side.operator().command("tolerate errors", () -> side.rest().put(skipping));
            Wait.require(
                "a newer event", GENEROUS, () -> !trial.deliveredSince(side, failed).isEmpty());
            awaitOffsetFlush(side);
            side.operator().command("tolerate no errors", () -> side.rest().put(side.connector()));
          });
    }

    /** Otherwise the next task could read the event again. */
    private static void awaitOffsetFlush(Side side) {
      String before = side.rest().offsets(side.name()).toString();
      Wait.require(
          "an offset flush",
          GENEROUS,
          () -> !side.rest().offsets(side.name()).toString().equals(before));
    }
  }
}
